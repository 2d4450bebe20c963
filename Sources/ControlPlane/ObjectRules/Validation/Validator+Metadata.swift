import Base
import JSON
import Objects

/// Validates ObjectMeta (apimachinery api/validation).
extension Validator {
  mutating func validateMetadata(of object: JSONObject, kind: Kind, _ rules: KindRules) {
    let meta = AnyKind.Object(object).metadata
    withFieldPath("metadata") { validator in
      validator.validateNames(meta, kind, rules)
      validator.validateNonnegative("generation", meta.generation)
      validator.validateLabels("labels", meta.labels)
      validator.validateAnnotations(meta.annotations)
      validator.validateOwners(of: meta)
      validator.validateFinalizers(
        meta.finalizers, needDomains: !kind.isCustom && kind != .customResourceDefinition)
    }
  }

  private mutating func validateNames(_ meta: MetaV1.ObjectMeta, _ kind: Kind, _ rules: KindRules) {
    if meta.name.isEmpty {
      reportRequired("name", "name or generateName is required")
    } else {
      reportInvalid("name", meta.name, rules.name(meta.name))
    }
    let namespace = meta.namespace
    switch (kind.isNamespaced, namespace.isEmpty) {
    case (true, true): reportRequired("namespace")
    case (true, false):
      reportInvalid("namespace", namespace, NameSyntax.validateDNSLabel(namespace))
    case (false, false): reportForbidden("namespace", "not allowed on this type")
    case (false, true): break
    }
  }

  /// Errors have the path of the map, not of the entry.
  mutating func validateLabels(_ field: String, _ labels: StringMap) {
    for member in labels.json.members {
      reportInvalid(field, member.name, NameSyntax.validateQualifiedName(member.name))
      guard let value = member.value.string else { continue }
      reportInvalid(field, value, NameSyntax.validateLabelValue(value))
    }
  }

  private static let annotationBytesMax = 256 << 10

  mutating func validateAnnotations(_ annotations: StringMap) {
    var bytes = 0
    for member in annotations.json.members {
      if !NameSyntax.isQualifiedName(member.name) {
        reportInvalid(
          "annotations", member.name, NameSyntax.validateQualifiedName(member.name.lowercased()))
      }
      bytes += member.name.utf8.count + (member.value.string?.utf8.count ?? 0)
    }
    if bytes > Self.annotationBytesMax {
      report(.tooLong, "annotations", "may not be more than \(Self.annotationBytesMax) bytes")
    }
  }

  /// Errors have the path of the list, not of the element.
  private mutating func validateOwners(of meta: MetaV1.ObjectMeta) {
    let owners = meta.ownerReferences
    withFieldPath("ownerReferences") { validator in
      for owner in owners {
        let version = owner.apiVersion
        if version.isEmpty {
          validator.reportInvalid("apiVersion", version, "version must not be empty")
        }
        for field in ["kind", "name", "uid"] where (owner.json[field]?.string ?? "").isEmpty {
          validator.reportInvalid(field, "", "\(field) must not be empty")
        }
        if version == "v1", owner.kind == "Event" {
          validator.reportInvalid(
            nil, owner.value, as: "v1.OwnerReference",
            "\(version), Kind=Event is disallowed from being an owner")
        }
      }
    }
    let controllers = owners.filter { $0.controller == true }
    guard controllers.count > 1 else { return }
    let found = controllers.prefix(2).map { "\($0.kind)/\($0.name)" }
    report(
      .invalid, "ownerReferences",
      value: "[]v1.OwnerReference{" + owners.map { $0.value.text() }.joined(separator: ", ") + "}",
      "Only one reference can have Controller set to true. Found \"true\" in references for "
        + found.joined(separator: " and "))
  }

  private static let standardFinalizers = ["foregroundDeletion", "kubernetes", "orphan"]

  /// `needDomains` is false for custom objects, which only get a warning, and for CRDs, whose own
  /// finalizer has no domain.
  private mutating func validateFinalizers(_ finalizers: [String], needDomains: Bool) {
    for (position, finalizer) in finalizers.enumerated() {
      reportInvalid("finalizers", finalizer, NameSyntax.validateQualifiedName(finalizer))
      if needDomains, !finalizer.utf8.contains(UInt8(ascii: "/")),
        !Self.standardFinalizers.contains(finalizer)
      {
        reportInvalid(
          "finalizers[\(position)]", finalizer,
          "name is neither a standard finalizer name nor is it fully qualified")
      }
    }
    if finalizers.contains("orphan"), finalizers.contains("foregroundDeletion") {
      reportInvalid(
        "finalizers", list: finalizers, "finalizer orphan and foregroundDeletion cannot be both set"
      )
    }
  }

  /// Validates a metadata update (ValidateObjectMetaUpdate). System-managed fields have already
  /// been restored to their old values.
  mutating func validateMetadataUpdate(_ object: JSONObject, replacing old: JSONObject) {
    let meta = AnyKind.Object(old).metadata
    guard meta.json["deletionTimestamp"]?.string != nil else { return }
    let before = Set(meta.finalizers)
    let added = AnyKind.Object(object).metadata.finalizers.filter { !before.contains($0) }
    guard !added.isEmpty else { return }
    withFieldPath("metadata") { validator in
      // In Kubernetes, both the registry and the kind's own validation report this error.
      for _ in 0..<2 {
        validator.reportForbidden(
          "finalizers",
          "no new finalizers can be added if the object is being deleted, found new finalizers "
            + GoStringFormatting.formatList(added))
      }
    }
  }
}
