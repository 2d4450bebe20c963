import Base
import JSON
import ObjectRules
import Objects
import ReconcilerKit

/// The restrictions of Kubernetes' built-in signers, which apply even to approved requests.
enum SignerPolicy {
  private static let nodePrefix = "system:node:"
  /// The client identities of the API servers. Node agents let the first run commands in any pod,
  /// and extension API servers trust the user identities that the second forwards. They must not be
  /// issued to users, because those servers may trust the CA that signs user certificates.
  private static let apiServerNames = ["kube-apiserver-kubelet-client", "system:auth-proxy"]

  /// Returns the reason why the signer must not certify these names and usages, or nil if it may.
  static func violation(
    of signer: SigningRequest.Signer, to names: CertificateRequestNames, usages: [String]
  ) -> String? {
    let purpose = signer == .nodeServing ? "server auth" : "client auth"
    let allowed = [purpose, "digital signature", "key encipherment"]
    guard signer == .client else {
      let fits = Set(usages + ["key encipherment"]) == Set(allowed)
      return violation(forNode: names, isServing: signer == .nodeServing)
        ?? (fits ? nil : "usages did not match [\(allowed.sorted().joined(separator: " "))]")
    }
    if let other = usages.first(where: { !allowed.contains($0) }) {
      return "invalid usage for client certificate: \(other)"
    }
    guard usages.contains(purpose) else {
      return "missing required usage for client certificate: \(purpose)"
    }
    if names.organizations.contains("system:masters") {
      return "certificates for the group system:masters are not issued; "
        + "bind the user to the ClusterRole cluster-admin instead"
    }
    return apiServerNames.contains(names.commonName)
      ? "\(names.commonName) is reserved for the API servers" : nil
  }

  private static func violation(forNode names: CertificateRequestNames, isServing: Bool) -> String?
  {
    guard names.organizations == ["system:nodes"] else {
      return "subject organization is not system:nodes"
    }
    guard names.commonName.hasPrefix(nodePrefix) else {
      return "subject common name does not begin with \(nodePrefix)"
    }
    let forms = Set(names.alternativeNames.map(\.form))
    guard isServing else { return forms.isEmpty ? nil : "subjectAltNames are not allowed" }
    if forms.isDisjoint(with: [.host, .address]) { return "DNS or IP subjectAltName is required" }
    return forms.isSubset(of: [.host, .address])
      ? nil : "email and URI subjectAltNames are not allowed"
  }

  /// Rejects the names of other nodes, which API servers verify, and the names and addresses of the
  /// `kubernetes` Service, because pods trust this signer's CA.
  static func violation(forServing names: CertificateRequestNames, in view: ClusterView) -> String?
  {
    let hosts = names.alternativeNames.filter { $0.form == .host }.map {
      $0.value.text.lowercased()
    }
    let service = view[ObjectKey(.service, namespace: "default", name: "kubernetes")]
    let spec = service.map { CoreV1.Service($0).spec } ?? .empty
    let reserved = ([spec.clusterIP] + spec.clusterIPs).compactMap { IPAddress($0) }
    let addresses = names.alternativeNames.filter { $0.form == .address }.map(\.value.array)
    // Go treats an IPv4-mapped IPv6 address as the IPv4 address.
    let mapped: [UInt8] = Array(repeating: 0, count: 10) + [0xFF, 0xFF]
    let address = reserved.first {
      addresses.contains($0.octets) || addresses.contains(mapped + $0.octets)
    }
    let host = hosts.first { $0 == "kubernetes" || $0.hasPrefix(bytes: "kubernetes.") }
    if let name = host ?? address?.description {
      return "the subjectAltName \(name) could be used to impersonate the API server"
    }
    let foreign = hosts.first { host in
      host.contains("*")
        || nodePrefix + host != names.commonName && view[ObjectKey(.node, name: host)] != nil
    }
    return foreign.map { "the subjectAltName \($0) could be used to impersonate another node" }
  }
}
