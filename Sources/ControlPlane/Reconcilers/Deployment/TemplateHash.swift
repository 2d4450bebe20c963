import Base
import JSON
import ObjectRules
import Objects

/// The name of a pod template: `pod-template-hash`, and the end of a ReplicaSet's name.
///
/// Kubernetes hashes a dump of Go's memory, which nobody else can repeat. Ours is FNV-1a of 32 bits
/// over the template's canonical JSON, written in Kubernetes' safe alphabet.
enum TemplateHash {
  static let label = "pod-template-hash"
  private static let alphabet = Array("bcdfghjklmnpqrstvwxz2456789".utf8)

  /// `collisions`: how often the name was taken already (`status.collisionCount`).
  static func text(of template: JSONValue, collisions: Int64) -> String {
    var hash: UInt32 = 2_166_136_261
    func mix(_ byte: UInt8) { hash = (hash ^ UInt32(byte)) &* 16_777_619 }
    for byte in canonical(template).text().utf8 { mix(byte) }
    if collisions > 0 {
      for shift in stride(from: 0, to: 64, by: 8) {
        mix(UInt8(truncatingIfNeeded: collisions >> shift))
      }
    }
    let letters = String(hash).utf8.map { alphabet[Int($0) % alphabet.count] }
    return String(decoding: letters, as: UTF8.self)
  }

  /// Whether two templates ask for the same pods, whatever their hash labels
  /// (deploymentutil.EqualIgnoreHash).
  static func areAlike(_ left: JSONValue, _ right: JSONValue) -> Bool {
    func areEquivalent(_ left: JSONValue, _ right: JSONValue) -> Bool {
      left == right || canonical(written(left)) == canonical(written(right))
    }
    // Normalizing a pod spec is expensive. The images or the metadata usually decide without it.
    guard images(of: left) == images(of: right),
      areEquivalent(metadataOnly(left), metadataOnly(right))
    else { return false }
    return left["spec"] == right["spec"] || areEquivalent(left, right)
  }

  private static func images(of template: JSONValue) -> [String] {
    (template["spec"]?["containers"]?.array ?? []).map { $0["image"]?.string ?? "" }
  }

  /// Returns the template without its spec and its hash label.
  private static func metadataOnly(_ template: JSONValue) -> JSONValue {
    var metadata = template["metadata"]?.object ?? JSONObject()
    metadata.edit("labels") { $0[label] = nil }
    return ["metadata": .object(metadata)]
  }

  /// Returns the template with the defaults that the registry gives it in a ReplicaSet.
  static func withDefaults(_ template: JSONValue) -> JSONValue {
    var set = JSONObject()
    set["spec"] = ["template": template]
    KindRules[.replicaSet].defaults(&set)
    return set["spec"]?["template"] ?? template
  }

  /// The template as it stands in a ReplicaSet that is written today, with every quantity as a
  /// plain number. An older one may lack fields that every object has since, and 128Mi is
  /// 134217728: both name the same pods.
  private static func written(_ template: JSONValue) -> JSONValue {
    guard let type = Schema.kubernetes.type(of: .replicaSet),
      let set = (["spec": ["template": template]] as JSONValue).object
    else { return template }
    return type.withPlainQuantities(set.inWrittenForm(of: .replicaSet))["spec"]?["template"]
      ?? template
  }

  /// The template without its own hash label, members in the order of their names, and without what
  /// says nothing: null, empty labels and annotations, and empty fields that nobody keeps.
  /// Templates that were written when they were kept are still the same.
  static func canonical(_ template: JSONValue) -> JSONValue {
    guard var object = template.object else { return template }
    object = EmptyFields.dropped(from: object, type: "core.v1.PodTemplateSpec")
    if var meta = object["metadata"]?.object {
      if var labels = meta["labels"]?.object {
        labels[label] = nil
        meta["labels"] = labels.isEmpty ? nil : .object(labels)
      }
      if meta["annotations"]?.object?.isEmpty == true { meta["annotations"] = nil }
      object["metadata"] = .object(meta)
    }
    return sorted(.object(object))
  }

  private static func sorted(_ value: JSONValue) -> JSONValue {
    switch value {
    case .object(let object):
      let members = object.members.filter { member in
        !member.value.isNull && member.value.array?.isEmpty != true
      }
      .map { JSONObject.Member(name: $0.name, value: sorted($0.value)) }
      .sorted { $0.name.utf8.lexicographicallyPrecedes($1.name.utf8) }
      return .object(JSONObject(members))
    case .array(let elements): return .array(elements.map(sorted))
    case .null, .bool, .number, .string: return value
    }
  }
}
