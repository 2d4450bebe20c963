import Base
import HTTP
import JSON
import Objects

/// Converts between the request target of a connection and the options object that admission sees,
/// such as PodExecOptions.
enum ConnectOptionsConverter {
  private static let flags = ["stdin", "stdout", "stderr", "tty"]

  static func optionsObject(_ kind: Kind, of info: RequestInfo) -> JSONObject {
    var json = JSONObject()
    (json["kind"], json["apiVersion"]) = (.string(kind.name), .string(kind.apiVersion))
    let target = info.target
    switch info.resource?.subresource {
    case "proxy":
      let rest = info.resource?.rest ?? []
      if !rest.isEmpty { json["path"] = .string("/" + rest.joined(separator: "/")) }
    case "portforward":
      let texts = target.values(of: "ports").flatMap { $0.split(byte: ",") }
      let ports = texts.compactMap { Int64($0) }.map { JSONValue.number($0) }
      if !ports.isEmpty { json["ports"] = .array(ports) }
    case let subresource:
      for flag in flags where target.booleanParameter(flag) == true { json[flag] = true }
      if let name = target["container"], !name.isEmpty { json["container"] = .string(name) }
      if subresource == "exec" { json["command"] = .strings(target.values(of: "command")) }
    }
    return json
  }

  /// Returns the request target for the options as a webhook has mutated them.
  static func target(for json: JSONObject, replacing old: String, _ info: RequestInfo) -> String {
    let path = old.prefix { $0 != "?" }
    guard info.resource?.subresource != "proxy" else {
      let prefixParts = Array(info.target.parts.dropLast(info.resource?.rest.count ?? 0))
      let rest = (json["path"]?.string ?? "").split(byte: "/").map(String.init)
      let end = rest.isEmpty || json["path"]?.string?.last == "/" ? "/" : ""
      let parts = (prefixParts + rest).map(PercentEncoding.encoded).joined(separator: "/")
      return "/\(parts)\(end)\(old[path.endIndex...])"
    }
    var query = URLQuery()
    for flag in flags where json[flag] == true { query.append(flag, "true") }
    if let name = json["container"]?.string { query.append("container", name) }
    for argument in (json["command"]?.array ?? []).compactMap(\.string) {
      query.append("command", argument)
    }
    for port in (json["ports"]?.array ?? []).compactMap(\.int64) {
      query.append("ports", String(port))
    }
    return "\(path)\(query.encoded)"
  }
}
