import Base
import Cluster
import CommandKit
import Cryptography
import EventLoop
import Linux
import ReconcilerRuntime
import Registry
import Transport

/// Sends a command's writes to an API server if an admission webhook must check them. It reads and
/// connects to nothing until there is such a write.
struct APIServerAdmissionClient: AdmissionClient {
  let values: FlagValues
  /// The directory of the cluster whose store the command uses, if it is known.
  let directory: String?
  let loop: EventLoop

  static func declareFlags(_ flags: inout FlagSet) {
    flags.declare(
      "master", .repeated,
      help: "API server address, as HOST:PORT; used only if an admission webhook or policy "
        + "must check the change (default: this cluster's API servers)")
    flags.declare("api-cacert", .text, help: "CA certificate file for verifying the API servers")
    flags.declare(
      "api-cert", .text,
      help: "client certificate file for the API servers; its user must be in the "
        + "system:masters group")
    flags.declare("api-key", .text, help: "private key file for --api-cert")
  }

  func admit(_ step: DelegatedAdmissionRequest) async throws
    -> DelegatedAdmissionRequest.AdmissionOutcome
  {
    guard let api = try values.apiAccess(servers: "master") ?? localAPIServers() else {
      throw ObjectCommandError(
        "error: an admission webhook or policy must check this change, "
          + "but no API server is configured to run the check.\n"
          + "Set --master, --api-cacert, --api-cert and --api-key, or use kubectl.")
    }
    return await withCheckedContinuation { continuation in
      loop.submit { [loop] in
        let client = RemoteAdmissionClient(
          servers: api.endpoints, settings: api.settings, loop: loop)
        client.admit(step) { outcome in
          client.close()
          continuation.resume(returning: outcome)
        }
      }
    }
  }

  private func localAPIServers() throws -> (endpoints: [Endpoint], settings: ChannelSettings)? {
    guard let directory = try directory.map(ClusterDirectory.init),
      let plan = try ClusterPlan.read(directory)
    else { return nil }
    let endpoints = plan.apiEndpoints(from: .loopback).map {
      Endpoint(host: "\($0.address)", port: $0.port)
    }
    guard !endpoints.isEmpty else { return nil }
    let administrator = TLSCredentials(
      certificateFile: directory.certificateFile("api/kubernetes-admin"),
      privateKeyFile: directory.privateKeyFile("api/kubernetes-admin"))
    let tls = try TLSContext(
      .client(
        administrator, trustedFile: plan.caBundlePath(.api, in: directory), protocols: ["http/1.1"])
    )
    return (endpoints, ChannelSettings(tls: tls))
  }
}
