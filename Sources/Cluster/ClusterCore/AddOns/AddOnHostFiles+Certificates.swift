import AddOnBundles
import Base
import JSON

extension AddOnHostFiles {
  func leafCertificates(of bundle: AddOnBundle) -> [LeafCertificateSpec] {
    var leafCertificates: [LeafCertificateSpec] = []
    if let process = bundle.process {
      leafCertificates.append(makeLeafSpec("api", at: .api))
      if process.needsStoreCertificate {
        leafCertificates.append(makeLeafSpec("store", at: .storeClients))
      }
    }
    if !bundle.serverNames.isEmpty {
      var serving = makeLeafSpec("serving", at: .api)
      serving.usage = .server
      serving.hostNames = bundle.serverNames.filter { IPv4Address($0) == nil }
      serving.addresses = bundle.serverNames.filter { IPv4Address($0) != nil }
      leafCertificates.append(serving)
    }
    return leafCertificates
  }

  private func makeLeafSpec(_ name: String, at domain: TrustDomain) -> LeafCertificateSpec {
    LeafCertificateSpec(
      name: "addons/\(addOn.name)/\(name)", domain: domain, user: AddOn.userName(of: addOn.name))
  }

  /// Returns a kubeconfig that refers to files, so that a process reloads renewed certificates.
  public func makeKubeconfig(to server: ClusterAPIServer) -> Kubeconfig {
    func file(_ name: String) -> JSONValue { .string("\(certificateDirectory)/\(name)") }
    let name = JSONValue.string(Kubeconfig.name)
    let cluster: JSONValue = [
      "server": .string(server.url), "certificate-authority": file("ca.crt"),
    ]
    let user: JSONValue = ["client-certificate": file("api.crt"), "client-key": file("api.key")]
    return Kubeconfig(value: [
      "apiVersion": "v1", "kind": "Config", "current-context": name,
      "clusters": [["name": name, "cluster": cluster]], "users": [["name": name, "user": user]],
      "contexts": [["name": name, "context": ["cluster": name, "user": name]]],
    ])
  }
}
