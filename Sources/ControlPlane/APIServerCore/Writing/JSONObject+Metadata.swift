import JSON
import Objects

extension JSONObject {
  /// The metadata of an API object of any kind.
  var metadata: MetaV1.ObjectMeta {
    get { AnyKind.Object(self).metadata }
    set { self["metadata"] = newValue.value }
  }
}
