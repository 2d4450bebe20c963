import Base
import JSON
import KubeClientCore

/// Specifies how a repeated flag's value becomes an entry of a list or mapping in a Compose file.
enum RepeatedFlagSyntax {
  case texts, assignments, hosts, networks, ports, mounts, files, preferences

  private static let synonyms = [
    "src": "source", "dst": "target", "destination": "target", "ro": "read_only",
    "readonly": "read_only", "bind-propagation": "bind.propagation", "tmpfs-size": "tmpfs.size",
    "tmpfs-mode": "tmpfs.mode", "volume-nocopy": "volume.nocopy",
    "volume-subpath": "volume.subpath", "alias": "aliases",
  ]

  func add(_ value: String, to collection: inout JSONValue) {
    var entry = parseEntry(value)
    switch self {
    case .assignments, .hosts:
      let (key, text) = value.splitOnce(at: self == .hosts ? ":" : "=")
      collection[key: key] = .string(text ?? "")
    case .networks:
      let name = entry[at: "name"].plainText
      entry[at: "name"] = .null
      collection[key: name] = entry
    case .mounts:
      remove(entry[at: "target"].plainText, from: &collection)
      entry[at: "type"] = entry["type"] ?? "volume"
      collection = .array(collection.elements + [entry])
    case .texts, .ports, .files, .preferences:
      collection = .array((collection.elements + [entry]).distinct(by: \.self))
    }
  }

  /// Removes an entry, if it exists. As in Docker, a port or a mount is identified by its target.
  func remove(_ value: String, from collection: inout JSONValue) {
    func drop(where matches: (JSONValue) -> Bool) {
      collection = .array(collection.elements.filter { !matches($0) })
    }
    switch self {
    case .assignments, .networks: collection[key: value.splitOnce(at: "=").head] = .null
    case .hosts: collection[key: value.splitOnce(at: ":").head] = .null
    case .texts:
      drop { $0.plainText.replacing(bytes: " ", with: "") == value.replacing(bytes: " ", with: "") }
    case .preferences: drop { $0 == parseEntry(value) }
    case .mounts: drop { $0[at: "target"].plainText == value }
    case .files: drop { $0[at: "source"].plainText == value }
    case .ports:
      drop {
        Self.targetAndProtocol(ofPort: $0) == Self.targetAndProtocol(ofPort: parseEntry(value))
      }
    }
  }

  /// Parses `KEY=VALUE,KEY=VALUE`, or a single value. The keys are validated later.
  private func parseEntry(_ value: String) -> JSONValue {
    guard self != .texts, value.contains(byte: "=") else {
      let key = [Self.files: "source", .networks: "name"][self]
      return key.map { [$0: .string(value)] } ?? .string(value)
    }
    var entry: JSONValue = [:]
    for (key, text) in value.split(byte: ",").map({ $0.splitOnce(at: "=") }) {
      entry[at: Self.synonyms[key] ?? key] = .string(text ?? "true")
    }
    return entry
  }

  private static func targetAndProtocol(ofPort port: JSONValue) -> [String] {
    guard let (numbers, transport) = port.string?.splitOnce(at: "/") else {
      return [port[at: "target"].plainText, port[at: "protocol"].string ?? "tcp"]
    }
    return [String(numbers.split(byte: ":").last ?? ""), transport ?? "tcp"]
  }
}
