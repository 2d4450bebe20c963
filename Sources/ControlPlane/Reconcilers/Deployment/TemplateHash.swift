import Base
import JSON
import ObjectRules
import Objects

/// The hash of a pod template, used as the `pod-template-hash` label and as the suffix of a
/// ReplicaSet's name.
///
/// Kubernetes hashes a dump of Go structs, which cannot be reproduced here. This is 32-bit FNV-1a
/// over the template's canonical JSON, encoded in Kubernetes' safe alphabet.
enum TemplateHash {
  static let label = "pod-template-hash"
  private static let alphabet = Array("bcdfghjklmnpqrstvwxz2456789".utf8)

  /// `collisions` is the number of name collisions so far (`status.collisionCount`).
  static func hashString(of template: JSONValue, collisions: Int64) -> String {
    var hash: UInt32 = 2_166_136_261
    func hashByte(_ byte: UInt8) { hash = (hash ^ UInt32(byte)) &* 16_777_619 }
    for byte in canonicalJSON(template).text().utf8 { hashByte(byte) }
    if collisions > 0 {
      for shift in stride(from: 0, to: 64, by: 8) {
        hashByte(UInt8(truncatingIfNeeded: collisions >> shift))
      }
    }
    let letters = String(hash).utf8.map { alphabet[Int($0) % alphabet.count] }
    return String(decoding: letters, as: UTF8.self)
  }

  /// Whether two templates describe the same pods, ignoring their hash labels
  /// (deploymentutil.EqualIgnoreHash).
  static func equalIgnoringHash(_ left: CoreV1.PodTemplateSpec, _ right: CoreV1.PodTemplateSpec)
    -> Bool
  {
    func areEquivalent(_ left: CoreV1.PodTemplateSpec, _ right: CoreV1.PodTemplateSpec) -> Bool {
      left == right || canonicalJSON(normalized(left)) == canonicalJSON(normalized(right))
    }
    // Normalizing a pod spec is expensive. The images or the metadata usually decide without it.
    guard left.spec.containers.map(\.image) == right.spec.containers.map(\.image),
      areEquivalent(metadataOnly(left), metadataOnly(right))
    else { return false }
    return left.spec == right.spec || areEquivalent(left, right)
  }

  private static func metadataOnly(_ template: CoreV1.PodTemplateSpec) -> CoreV1.PodTemplateSpec {
    var metadata = template.metadata
    metadata.labels[label] = nil
    return CoreV1.PodTemplateSpec { $0.metadata = metadata }
  }

  /// Returns the template with the defaults that the registry gives it in a ReplicaSet.
  static func withDefaults(_ template: CoreV1.PodTemplateSpec) -> CoreV1.PodTemplateSpec {
    var set = AppsV1.ReplicaSet { $0.spec.template = template }
    KindRules[.replicaSet].defaults(&set.json)
    return set.spec.template
  }

  /// Returns the template in the current storage format, with quantities as plain numbers, so that
  /// templates compare equal despite missing default fields or different units (128Mi, 134217728).
  private static func normalized(_ template: CoreV1.PodTemplateSpec) -> JSONValue {
    guard let type = Schema.kubernetes.type(of: .replicaSet) else { return template.value }
    let set = AppsV1.ReplicaSet { $0.spec.template = template }.json.inSerializedForm(
      of: .replicaSet)
    return AppsV1.ReplicaSet(type.withQuantitiesInNanoUnits(set)).spec.template.value
  }

  /// Returns the template with sorted fields, and without its hash label, nulls, empty labels and
  /// annotations, and the empty fields that stored templates may have.
  static func canonicalJSON(_ template: JSONValue) -> JSONValue {
    guard let object = template.object else { return template }
    var template = CoreV1.PodTemplateSpec(
      EmptyFieldRemover.removingEmptyFields(from: object, type: "core.v1.PodTemplateSpec"))
    if !template.metadata.isEmpty {
      template.metadata.labels[label] = nil
      // This assignment removes the annotations field if it is empty.
      template.metadata.annotations = template.metadata.annotations
    }
    return sortingFields(template.value)
  }

  private static func sortingFields(_ value: JSONValue) -> JSONValue {
    switch value {
    case .object(let object):
      let members = object.members.filter { member in
        !member.value.isNull && member.value.array?.isEmpty != true
      }
      .map { JSONObject.Member(name: $0.name, value: sortingFields($0.value)) }
      .sorted { $0.name.compareBytes(to: $1.name) < 0 }
      return .object(JSONObject(distinct: members))
    case .array(let elements): return .array(elements.map(sortingFields))
    case .null, .bool, .number, .string: return value
    }
  }
}
