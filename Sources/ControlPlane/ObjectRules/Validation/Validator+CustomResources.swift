import Base
import JSON
import Objects

/// Validates apiextensions.k8s.io/v1 CustomResourceDefinition. Error paths are those of Kubernetes'
/// internal type, such as `spec.validation`.
extension Validator {
  mutating func validateCRD(_ object: JSONObject) {
    let spec = object["spec"]?.object ?? JSONObject()
    let names = spec["names"]?.object ?? JSONObject()
    let group = spec["group"]?.string ?? ""
    let name = AnyKind.Object(object).metadata.name
    if old == nil, name != "\(names["plural"]?.string ?? "").\(group)" {
      reportInvalid("metadata.name", name, "must be spec.names.plural+\".\"+spec.group")
    }
    let versions = (spec["versions"]?.array ?? []).map { $0.object ?? JSONObject() }
    withFieldPath("spec") { validator in
      validator.validateCRDGroup(group)
      validator.requireOneOf(["Cluster", "Namespaced"], "scope", of: spec)
      validator.validateCRDVersions(versions)
      validator.withFieldPath("names") { validator in
        validator.requireStrings(["plural", "singular", "kind", "listKind"], of: names)
        validator.validateCRDNames(names)
      }
      validator.validateFieldsSharedByVersions(of: versions)
      validator.withObjectIfPresent("conversion", of: spec) { $0.validateConversion($1) }
    }
    validateStoredVersions(of: object, versions)
    if spec["preserveUnknownFields"] == true {
      report(
        .invalid, "spec.preserveUnknownFields", value: "true",
        "cannot set to true, set x-kubernetes-preserve-unknown-fields to true in "
          + "spec.versions[*].schema instead")
    }
  }

  private mutating func validateCRDGroup(_ group: String) {
    let messages = NameSyntax.validateSubdomain(group)
    if group.isEmpty {
      reportRequired("group")
    } else if !messages.isEmpty {
      reportInvalid("group", group, messages.joined(separator: ","))
    } else if !group.contains(".") {
      reportInvalid("group", group, "should be a domain with at least one dot")
    }
  }

  /// Checks `spec.names` or `status.acceptedNames`. A missing name is not an error here.
  mutating func validateCRDNames(_ names: JSONObject) {
    for field in ["plural", "singular", "kind", "listKind"] {
      guard let name = names[field]?.string, !name.isEmpty else { continue }
      let isKind = field == "kind" || field == "listKind"
      let messages = NameSyntax.validateServiceName(isKind ? name.lowercased() : name)
      guard !messages.isEmpty else { continue }
      let prefix = isKind ? "may have mixed case, but should otherwise match: " : ""
      reportInvalid(field, name, prefix + messages.joined(separator: ","))
    }
    for field in ["shortNames", "categories"] {
      forEachString(field, of: names) {
        $0.reportInvalid(nil, $1, NameSyntax.validateServiceName($1))
      }
    }
    if let kind = names["kind"]?.string, !kind.isEmpty, names["listKind"] == names["kind"] {
      reportInvalid("listKind", kind, "kind and listKind may not be the same")
    }
  }

  /// A CRD in a Kubernetes project group needs an API approval annotation.
  mutating func validateAPIApproval(of object: JSONObject, replacing old: JSONObject?) {
    let group = object["spec"]?["group"]?.string ?? ""
    let key = "api-approved.kubernetes.io"
    let text = AnyKind.Object(object).metadata.annotations[key] ?? ""
    guard ["k8s.io", "kubernetes.io"].contains(where: { ".\(group)".hasSuffix(".\($0)") }),
      old.map({ AnyKind.Object($0).metadata.annotations[key] ?? "" }) != text
    else { return }
    let prefix = "protected groups must have approval annotation \"\(key)\""
    let source = "see https://github.com/kubernetes/enhancements/pull/1111"
    let parts = text.split(separator: "://", maxSplits: 1)
    if text.isEmpty {
      reportRequired("metadata.annotations[\(key)]", "\(prefix), \(source)")
    } else if !text.hasPrefix("unapproved"), parts.count < 2 || parts[0].contains(" ") {
      reportInvalid(
        "metadata.annotations[\(key)]", text,
        "\(prefix) with either a URL or a reason starting with \"unapproved\", \(source)")
    }
  }

  private mutating func validateConversion(_ conversion: JSONObject) {
    requireOneOf(["None", "Webhook"], "strategy", of: conversion)
    let webhook = conversion["webhook"]?.object ?? JSONObject()
    let client = webhook["clientConfig"]
    let versions = (webhook["conversionReviewVersions"]?.array ?? []).compactMap(\.string)
    guard conversion["strategy"] == "Webhook" else {
      let detail = "should not be set when strategy is not set to Webhook"
      if client != nil { reportForbidden("webhookClientConfig", detail) }
      if !versions.isEmpty { reportForbidden("conversionReviewVersions", detail) }
      return
    }
    if let client {
      validateClientConfiguration("webhookClientConfig", client)
    } else {
      reportRequired("webhookClientConfig", "required when strategy is set to Webhook")
    }
    var seen: Set<String> = []
    forEachString("conversionReviewVersions", of: webhook) { validator, version in
      let isNew = seen.insert(version).inserted
      validator.reportInvalid(
        nil, version, isNew ? NameSyntax.validateServiceName(version) : ["duplicate version"])
    }
    if versions.isEmpty {
      reportRequired("conversionReviewVersions")
    } else if seen.isDisjoint(with: ["v1", "v1beta1"]) {
      reportInvalid(
        "conversionReviewVersions", list: versions, "must include at least one of v1, v1beta1")
    }
  }

  /// Validates `status.storedVersions`. The CRD must keep all of these versions, because objects
  /// may still be stored in them.
  private mutating func validateStoredVersions(of object: JSONObject, _ versions: [JSONObject]) {
    let status = object["status"]?.object ?? JSONObject()
    let stored = (status["storedVersions"]?.array ?? []).compactMap(\.string)
    let field = "status.storedVersions"
    guard !stored.isEmpty else {
      return report(
        .invalid, field, value: "[]string(nil)", "must have at least one stored version")
    }
    let storage = versions.filter { $0["storage"] == true }.map { $0["name"]?.string ?? "" }
    let known = Set(stored)
    for name in storage.prefix(8) where !known.contains(name) {
      reportInvalid(field, list: stored, "must have the storage version \(name)")
    }
    let names = Set(versions.map { $0["name"]?.string ?? "" })
    for (index, name) in stored.enumerated() where !names.contains(name) {
      reportInvalid(
        "\(field)[\(index)]", name,
        "missing from spec.versions; \(name) was previously a storage version, and must remain in "
          + "spec.versions until a storage migration ensures no data remains persisted in \(name) "
          + "and removes \(name) from status.storedVersions")
    }
  }

  // MARK: - Updates

  mutating func validateCRDUpdate(_ object: JSONObject, replacing old: JSONObject) {
    let isEstablished = AnyKind.Object(old).status.conditions.contains {
      $0.type == "Established" && $0.status == "True"
    }
    let spec = object["spec"]?.object ?? JSONObject()
    let before = old["spec"]?.object ?? JSONObject()
    withFieldPath("spec") { validator in
      validator.validateImmutable("group", of: spec, replacing: before)
      if isEstablished { validator.validateImmutable("scope", of: spec, replacing: before) }
      validator.withFieldPath("names") { validator in
        let names = spec["names"]?.object ?? JSONObject()
        let namesBefore = before["names"]?.object ?? JSONObject()
        if isEstablished { validator.validateImmutable("kind", of: names, replacing: namesBefore) }
        validator.validateImmutable("plural", of: names, replacing: namesBefore)
      }
    }
    validateConversionCABundle(of: spec, replacing: before)
    validateAPIApproval(of: object, replacing: old)
  }

  /// Rejects replacing a valid CA bundle with a placeholder. Manifests often contain one, which an
  /// injector replaces. Applying such a manifest again would make the kind unreadable, so
  /// Kubernetes rejects it since 1.31.
  private mutating func validateConversionCABundle(of spec: JSONObject, replacing old: JSONObject) {
    func bundle(_ spec: JSONObject) -> String {
      spec["conversion"]?["webhook"]?["clientConfig"]?["caBundle"]?.string ?? ""
    }
    func hasCertificate(_ spec: JSONObject) -> Bool {
      Base64.decode(bundle(spec))?.text.contains("-----BEGIN CERTIFICATE-----") == true
    }
    guard hasCertificate(old), !bundle(spec).isEmpty, !hasCertificate(spec) else { return }
    reportInvalid(
      "spec.conversion.webhookClientConfig.caBundle", bundle(spec),
      "unable to load root certificates: unable to parse bytes as PEM block")
  }
}
