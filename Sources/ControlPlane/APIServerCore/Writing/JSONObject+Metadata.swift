import JSON
import Objects

extension JSONObject {
  var metadata: MetaV1.ObjectMeta {
    get { AnyKind.Object(self).metadata }
    set { self["metadata"] = newValue.value }
  }
}
