import JSON
import Objects

extension ObjectKey {
  var emptyObject: JSONObject {
    AnyKind.Object { $0.metadata = .init { ($0.name, $0.namespace) = (name, namespace) } }.json
  }
}
