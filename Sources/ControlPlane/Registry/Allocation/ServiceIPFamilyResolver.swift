import Base
import JSON
import ObjectRules
import Objects

/// Resolves a Service's `ipFamilyPolicy` and `ipFamilies` from its spec and the cluster's IP
/// families (kube-apiserver's initIPFamilies).
///
/// Only the policy switches a Service between single-stack and dual-stack, so that a client that
/// ignores the second address cannot release it by accident. The spec has passed validation.
struct ServiceIPFamilyResolver {
  private(set) var spec: CoreV1.ServiceSpec
  /// The previous spec. Empty for a new Service.
  private let before: CoreV1.ServiceSpec
  /// The families that the cluster has ranges for, primary first.
  private let configured: [String]

  init(_ spec: CoreV1.ServiceSpec, replacing before: CoreV1.ServiceSpec, configured: [IPFamily]) {
    self.spec = spec
    self.before = before
    self.configured = configured.map(\.rawValue)
  }

  private var parsed: ServiceSpecFields { ServiceSpecFields(spec.json) }
  private var policy: String? { spec.ipFamilyPolicy }
  private var isSingle: Bool { policy == "SingleStack" }

  /// Whether the Service is headless and has no selector. It may then have any family, because its
  /// endpoints are managed externally.
  private var allowsAnyFamily: Bool {
    parsed.isHeadless && spec.selector.isEmpty
  }

  /// Whether a PreferDualStack Service is unchanged. It keeps its families when the cluster gains
  /// or loses one.
  private var keepsPreference: Bool {
    policy == "PreferDualStack"
      && ["type", "ipFamilyPolicy", "ipFamilies", "clusterIPs"].allSatisfy {
        spec.json[$0] == before.json[$0]
      }
  }

  /// Completes the spec, or returns its validation errors.
  mutating func resolveIPFamilies() -> [FieldError] {
    guard parsed.needsAddress, !keepsPreference else { return [] }
    if policy == nil {
      spec.ipFamilyPolicy =
        allowsAnyFamily && spec.ipFamilies.count != 1 ? "RequireDualStack" : "SingleStack"
    }
    if isSingle { dropSecondFamily() }
    var errors = policyConflicts
    errors += inferFamiliesFromAddresses()
    if errors.isEmpty, !allowsAnyFamily { errors = unconfiguredFamilyErrors }
    guard errors.isEmpty else { return errors }
    let requested = spec.ipFamilies
    let offered = allowsAnyFamily ? IPFamily.allCases.map(\.rawValue) : configured
    let families = requested + offered.filter { !requested.contains($0) }
    spec.ipFamilies = Array(families.prefix(isSingle ? 1 : 2))
    return []
  }

  /// Truncates unchanged `clusterIPs` and `ipFamilies`, so a user only needs to set SingleStack.
  private mutating func dropSecondFamily() {
    for field in ["clusterIPs", "ipFamilies"] where spec.json[field] == before.json[field] {
      if let first = spec.json[field]?[0] { spec.json[field] = [first] }
    }
  }

  /// The errors for lists that are too long for the policy, or were shortened in violation of it.
  private var policyConflicts: [FieldError] {
    let lists = [
      (field: "clusterIPs", one: "cluster IP", many: "cluster IPs"),
      (field: "ipFamilies", one: "IP family", many: "IP families"),
    ]
    return lists.compactMap { list in
      let count = spec.json[list.field]?.array?.count
      if isSingle, count == 2 {
        return policyError(
          "must be 'RequireDualStack' or 'PreferDualStack' when multiple \(list.many) are specified"
        )
      }
      guard !isSingle, count == 1, before.json[list.field]?.array?.count == 2 else { return nil }
      return policyError("must be 'SingleStack' to release the secondary \(list.one)")
    }
  }

  /// Sets the families from the addresses that the user has chosen.
  private mutating func inferFamiliesFromAddresses() -> [FieldError] {
    for (index, text) in spec.clusterIPs.enumerated().dropFirst(spec.ipFamilies.count) {
      guard let family = IPAddress(literal: text)?.family.rawValue else { continue }
      guard configured.contains(family) else {
        let detail = "\(family) is not configured on this cluster"
        return [
          .invalidSpec(
            "clusterIPs[\(index)]", GoStringFormatting.formatList(spec.clusterIPs), detail)
        ]
      }
      spec.ipFamilies.append(family)
    }
    return []
  }

  private var unconfiguredFamilyErrors: [FieldError] {
    var errors: [FieldError] = []
    if policy == "RequireDualStack", configured.count < 2 {
      errors.append(policyError("this cluster is not configured for dual-stack services"))
    }
    for (index, family) in spec.ipFamilies.enumerated() where !configured.contains(family) {
      errors.append(
        .invalidSpec(
          "ipFamilies[\(index)]", GoStringFormatting.quoted(family),
          "not configured on this cluster"))
    }
    return errors
  }

  private func policyError(_ detail: String) -> FieldError {
    .invalidSpec("ipFamilyPolicy", GoStringFormatting.quoted(policy ?? ""), detail)
  }
}
