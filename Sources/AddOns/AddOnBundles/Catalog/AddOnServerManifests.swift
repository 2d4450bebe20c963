import Base
import JSON
import KubeClientCore

/// The bundle parts for an add-on whose process runs an `AddOnServer`. The add-on must have the
/// setting `address`.
struct AddOnServerManifests {
  let addOn: String
  let context: AddOnContext

  var url: String { "https://\(context["address"]):\(context.port)" }

  /// The CA certificate file with which clients verify the server.
  var caFile: String { context.directory + "/ca.crt" }

  var serverNames: [String] { ["localhost"] + hosts }

  var arguments: [String] {
    ["--kubeconfig", context.kubeconfig, "--cert-dir", context.certificateDirectory]
      + hosts.flatMap { ["--listen", "\($0):\(context.port)"] }
  }

  /// The RBAC objects that let the process create TokenReviews and SubjectAccessReviews.
  var objects: [JSONValue] {
    let user = AddOn.userName(of: addOn)
    return [
      RBACManifests.binding(
        user + ":reviews", in: nil, to: "system:auth-delegator",
        for: RBACManifests.userSubject(user))
    ]
  }

  private var hosts: [String] {
    Set(["127.0.0.1", context.hostAddress, context["address"]].compactMap(\.self)).sorted()
  }
}

extension AddOnSetting {
  static let address = AddOnSetting(
    name: "address", defaultValue: "127.0.0.1",
    help: "IP address of this host on which to accept connections from other machines",
    format: ValueFormat(description: "an IPv4 address of this host") {
      IPv4Address(canonical: $0) != nil && $0 != "0.0.0.0"
    })
}
