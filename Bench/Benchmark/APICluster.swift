import Base
import Cryptography
public import EventLoop
import JSON
import Linux

/// A control plane with an API server, through which autoscalers get the usage of hollow pods.
public final class APICluster: Sendable {
  public let control: ControlPlane
  /// The API server's HTTPS address.
  private let address: SocketAddress
  /// The TLS context of an administrator client.
  private let tls: TLSContext

  /// Starts the processes for a run of the benchmark `name`.
  public init(_ name: String, _ plan: ControlPlanePlan, members: Int) throws {
    let directory = try plan.makeDirectory(name)
    tls = try Self.makeCertificates(directory, nodes: plan.nodes)
    let port = try ServerGroup.freePorts(1)[0]
    address = SocketAddress(.loopbackV4, port: port)
    func files(_ names: KeyValuePairs<String, String>) -> [String] {
      names.map { "--\($0)=\(directory)/\($1)" }
    }
    let apiServer = files([
      "tls-cert-file": "server.crt", "tls-private-key-file": "server.key",
      "client-ca-file": "ca.crt", "kubelet-certificate-authority": "ca.crt",
      "kubelet-client-certificate": "agents-client.crt", "kubelet-client-key": "agents-client.key",
    ])
    let agent = files([
      "tls-cert-file": "agents.crt", "tls-private-key-file": "agents.key",
      "client-ca-file": "ca.crt",
    ])
    let client = files(["api-cacert": "ca.crt", "api-cert": "admin.crt", "api-key": "admin.key"])
    control = try ControlPlane(
      plan, directory: directory, members: members,
      flags: [
        "apiserver": apiServer + ["--bind-address=127.0.0.1", "--secure-port=\(port)"],
        "agent": agent + ["--port=0"],
        "controller-manager": client + ["--master=127.0.0.1:\(port)"],
      ])
  }

  private static func makeCertificates(_ directory: String, nodes: Int) throws -> TLSContext {
    let now = Machine.wallTime()
    let day = Duration.seconds(86_400)
    let ca = try CertificateAuthority.create(
      commonName: "benchmark", now: now, validity: day)
    try Files.replace(directory + "/ca.crt", with: ca.certificate.pem())
    let profiles = [
      "server": CertificateProfile(
        commonName: "apiserver", usage: .server, addresses: ["127.0.0.1"], now: now,
        validity: day),
      "agents": CertificateProfile(
        commonName: "hollow", usage: .server, hostNames: (1...nodes).map { "hollow-\($0)" },
        now: now, validity: day),
      "agents-client": CertificateProfile(
        commonName: "kube-apiserver-kubelet-client", usage: .client, now: now, validity: day),
      "admin": CertificateProfile(
        commonName: "admin", organizations: ["system:masters"], usage: .client, now: now,
        validity: day),
    ]
    for (name, profile) in profiles.sorted(by: { $0.key < $1.key }) {
      let issued = try ca.issue(profile)
      try Files.replace("\(directory)/\(name).key", with: issued.key.pem())
      try Files.replace("\(directory)/\(name).crt", with: issued.certificate.pem())
    }
    let administrator = TLSCredentials(
      certificateFile: directory + "/admin.crt", privateKeyFile: directory + "/admin.key")
    return try TLSContext(
      .client(administrator, trustedFile: directory + "/ca.crt", protocols: ["http/1.1"]))
  }

  public func connect(on loop: EventLoop) throws -> APIConnection {
    try APIConnection(to: address, tls: tls, loop: loop)
  }

  /// Waits until the API server reports every node as Ready.
  public func awaitNodes(on loop: EventLoop) async throws {
    let expected = control.plan.nodes
    try await control.wait {
      do {
        let client = try connect(on: loop)
        let response = try await client.send("GET", "/api/v1/nodes")
        await client.close()
        guard response.status == 200 else {
          return "the API server returned status \(response.status)"
        }
        let nodes = try JSONValue(parsing: response.body)["items"]?.array ?? []
        let ready = nodes.count { $0.hasCondition("Ready") }
        return ready == expected ? nil : "\(ready) of \(expected) nodes are ready"
      } catch let error as BenchError {
        return error.message
      }
    }
  }

  public func serverCPU() throws -> Duration {
    guard let server = control.servers.processes.first(where: { $0.name == "apiserver" }) else {
      return .zero
    }
    return try ProcessUsage.exactCPU(of: server.process.pid)
  }
}
