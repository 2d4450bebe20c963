import Base
import HTTP
import JSON
import Objects

extension WriteRequest {
  mutating func handleSubresource(
    _ name: String, _ exchange: inout RequestState
  ) throws(APIStatus) -> HandlerAction {
    guard let verbs = ServedSubresources.verbs(of: name, below: exchange.info) else {
      throw .noSuchPath
    }
    guard verbs.contains(exchange.info.verb.rawValue) else { throw .methodNotAllowed }
    if let aspect = ObjectPart(rawValue: name) {
      switch exchange.info.verb {
      case .update: return try handleUpdate(&exchange, aspect)
      case .patch: return try handlePatch(&exchange, aspect)
      case .create, .delete, .deletecollection, .get, .list, .watch, .post, .put, .head, .options:
        throw .methodNotAllowed
      }
    }
    switch name {
    case "binding": return try bindPod(&exchange)
    case "eviction": return try evictPod(&exchange)
    default: throw .noSuchPath
    }
  }
}

/// The subresources that the API server serves.
enum ServedSubresources {
  static func verbs(of name: String, below info: RequestInfo) -> [String]? {
    guard info.resource?.rest.isEmpty == true else { return nil }
    return info.resource?.resource?.subresources.first { $0.name == name }?.verbs
  }
}
