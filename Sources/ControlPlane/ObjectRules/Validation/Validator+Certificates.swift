import Base
import JSON
import Objects

/// Validates certificates.k8s.io/v1 (apis/certificates/validation).
extension Validator {
  private static let usages = [
    "any", "cert sign", "client auth", "code signing", "content commitment", "crl sign",
    "data encipherment", "decipher only", "digital signature", "email protection",
    "encipher only", "ipsec end system", "ipsec tunnel", "ipsec user", "key agreement",
    "key encipherment", "microsoft sgc", "netscape sgc", "ocsp signing", "s/mime",
    "server auth", "signing", "timestamping",
  ]

  mutating func validateSigningRequest(_ object: JSONObject) {
    let spec = CertificatesV1.CertificateSigningRequest(object).spec
    withFieldPath("spec") { validator in
      let request = Base64.decode(spec.request) ?? Bytes()
      if !request.text.contains("-----BEGIN CERTIFICATE REQUEST-----") {
        let bytes = request.array.map { "0x" + Hex.encode(Bytes([$0])) }
        validator.report(
          .invalid, "request", value: "[]byte{\(bytes.joined(separator: ", "))}",
          "PEM block type must be CERTIFICATE REQUEST")
      }
      if spec.usages.isEmpty { validator.reportRequired("usages") }
      var seen: Set<String> = []
      validator.forEach("usages", spec.usages) { validator, usage in
        validator.validateOneOf(Self.usages, nil, usage)
        if !seen.insert(usage).inserted { validator.reportDuplicate(nil, usage) }
      }
      validator.validateSignerName(spec.signerName)
      if let seconds = spec.expirationSeconds, seconds < 600 {
        validator.reportInvalid(
          "expirationSeconds", seconds,
          "may not specify a duration less than 600 seconds (10 minutes)")
      }
    }
  }

  private mutating func validateSignerName(_ name: String) {
    if name.isEmpty { return reportRequired("signerName") }
    if name == "kubernetes.io/legacy-unknown" {
      return reportInvalid(
        "signerName", name, "the legacy signerName is not allowed via this API version")
    }
    let parts = name.split(byte: "/", omittingEmptySubsequences: false)
    guard parts.count == 2, !parts[0].isEmpty, !parts[1].isEmpty else {
      return reportInvalid(
        "signerName", name,
        "must be a fully qualified domain and path of the form 'example.com/signer-name'")
    }
    let domain = NameSyntax.validateSubdomain(String(parts[0]))
    reportInvalid("signerName", name, domain.map { "validating label \"\(parts[0])\": \($0)" })
  }

  mutating func validateSigningRequestUpdate(_ object: JSONObject, replacing old: JSONObject) {
    guard object["spec"] != old["spec"] else { return }
    report(.invalid, "spec", value: "…", "field is immutable")
  }

  /// A decision or a certificate cannot be removed once it is set.
  mutating func validateSigningRequestStatus(_ json: JSONObject) {
    let status = CertificatesV1.CertificateSigningRequestStatus(json)
    var seen: Set<String> = []
    forEach("conditions", status.conditions) { validator, condition in
      let type = condition.type
      if type.isEmpty { validator.reportRequired("type") }
      let isDecision = SigningRequest.Decision(rawValue: type) != nil
      validator.requireOneOf(
        isDecision ? ["True"] : ["False", "True", "Unknown"], "status", condition.status)
      if let opposite = ["Approved": "Denied", "Denied": "Approved"][type], seen.contains(opposite)
      {
        validator.reportInvalid(
          "type", type, "Approved and Denied conditions are mutually exclusive")
      }
      if !seen.insert(type).inserted { validator.reportDuplicate("type", type) }
    }
    let former = SigningRequest(old ?? JSONObject())
    for decision in SigningRequest.Decision.allCases
    where former[decision] != nil && !seen.contains(decision.rawValue) {
      reportForbidden(
        "conditions", "updates may not remove a condition of type \"\(decision.rawValue)\"")
    }
    if !former.certificate.isEmpty, status.certificate != former.certificate {
      reportForbidden("certificate", "updates may not modify existing certificate content")
    }
  }
}
