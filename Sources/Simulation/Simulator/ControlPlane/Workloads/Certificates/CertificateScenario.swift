import Base
import JSON
import ObjectRules
import Objects
import ReconcilerKit
import Reconcilers
import Registry

/// CertificateSigningRequests are approved, denied or left pending, while nodes gain, lose and
/// regain the permission to renew their own certificates.
struct CertificateScenario: WorkloadScenario {
  static let name = "certificates"
  static let plantedBugs = [PlantedBug.signedUnapproved]

  let reconcilers: [any Reconciler]
  let checkers: [any HistoryChecker] = [CertificateChecker()]
  let milestones = [
    RequiredEvent("a request is removed") { $0.kind == .certificateSigningRequest && $0.new == nil }
  ]
  private(set) var actions: [UserAction] = []

  /// Generated with `openssl req -new -newkey ed25519 -subj /O=system:nodes/CN=system:node:n1`.
  private static let pem = """
    -----BEGIN CERTIFICATE REQUEST-----
    MIGvMGMCAQAwMDEVMBMGA1UECgwMc3lzdGVtOm5vZGVzMRcwFQYDVQQDDA5zeXN0
    ZW06bm9kZTpuMTAqMAUGAytlcAMhAJtruaVsZq9bx0+uxgexLGQz+ovEYAdfBHif
    1FYOyOnioAAwBQYDK2VwA0EAjOFqT73c0z/Q9bqcJdMX850auPjSlmJLP79rKt/Y
    RuruVWgVBpCjsvuOv2P4l+plTIBNKEKKSo+4slByST76Dg==
    -----END CERTIFICATE REQUEST-----
    """

  init(random: inout PRNG, plan: inout ControlPlaneFaultPlan) {
    plan.nodes = ["n1"]
    var signers = CertificateSigners()
    // Use a fake signer, because real signatures are random and a seed must replay exactly.
    for signer in SigningRequest.Signer.allCases {
      signers.sign[signer] = { .success(Bytes($0.validity.upperBound.rfc3339Micro)) }
    }
    reconcilers = [
      SigningReconciler(signers: signers), NodeCertificateApprover(), SigningRequestCleaner(),
    ]
    var sequences = [
      [Self.createRequest("approved", .client), Self.addDecisionAction("approved", .approved)],
      [Self.createRequest("denied", .client), Self.addDecisionAction("denied", .denied)],
      [
        Self.createRequest("old", .client),
        Self.addDecisionAction("old", .approved, secondsAgo: 3590),
      ],
      [Self.createRequest("unfit", .nodeServing), Self.addDecisionAction("unfit", .approved)],
      [
        Self.createRequest("foreign", .nodeClient, by: "n2"),
        Self.createRequest("renewal", .nodeClient),
      ],
      Self.permitRenewals,
    ]
    while !sequences.isEmpty {
      actions.append(sequences[random.randomBelow(sequences.count)].removeFirst())
      sequences.removeAll(where: \.isEmpty)
    }
  }

  func endStateDifferences(in cluster: SimulatedControlPlane) -> [String] {
    let found = cluster.view.objects(.certificateSigningRequest).map { stored in
      let request = SigningRequest(stored.json)
      let fields = [stored.meta.name] + request.conditions.map(\.type)
      return fields.joined(separator: " ") + (request.certificate.isEmpty ? "" : " issued")
    }
    let expected = [
      "approved Approved issued", "denied Denied", "unfit Approved Failed", "foreign",
      "renewal Approved issued",
    ]
    return EndStateDescription.differences(expected: expected, found: found)
  }

  private static func createRequest(
    _ name: String, _ signer: SigningRequest.Signer, by node: String = "n1"
  ) -> UserAction {
    let spec: JSONValue = [
      "request": .string(Base64.encode(Bytes(pem))), "signerName": .string(signer.rawValue),
      "usages": ["digital signature", "client auth"], "username": .string("system:node:\(node)"),
      "groups": ["system:nodes"],
    ]
    return .create(ObjectKey(.certificateSigningRequest, name: name), ["spec": spec])
  }

  private static func addDecisionAction(
    _ name: String, _ decision: SigningRequest.Decision, secondsAgo: Int64 = 0
  ) -> UserAction {
    UserAction("decide about \(name)") { context in
      guard let old = context.view[ObjectKey(.certificateSigningRequest, name: name)],
        SigningRequest(old.json).conditions.isEmpty
      else { return .done }
      let time = WallTime(milliseconds: context.cluster.now.milliseconds - secondsAgo * 1000)
      let condition: JSONValue = [
        "type": .string(decision.rawValue), "status": "True",
        "lastUpdateTime": .string(time.rfc3339),
      ]
      var object = old.json
      object["status"] = ["conditions": [condition]]
      return .write(WriteStep([.updateSubresource(from: old, to: object, .approval)]))
    }
  }

  private static var permitRenewals: [UserAction] {
    let rule = PolicyRule(
      verbs: ["create"], groups: ["certificates.k8s.io"],
      resources: ["certificatesigningrequests/selfnodeclient"])
    let key = ObjectKey(.clusterRoleBinding, name: "renew")
    let binding: JSONValue = [
      "roleRef": ["kind": "ClusterRole", "name": "renew"],
      "subjects": [["kind": "Group", "name": "system:nodes"]],
    ]
    return [
      .create(ObjectKey(.clusterRole, name: "renew"), ["rules": [rule.json]]),
      .create(key, binding), .delete(key), .create(key, binding),
    ]
  }
}
