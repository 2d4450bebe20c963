import Base
import ClusterCore
import CommandKit
import Dashboard
import EventLoop
import Linux
import Reconcilers
import StoreClient

extension DashboardServer {
  /// The dashboard shows a member as not responding after this time.
  private static let memberTimeout = Duration.seconds(1)

  /// The flags whose certificates are shown if the API server has no cluster directory.
  private static let certificateFlags = [
    "tls-cert-file", "client-ca-file", "cert", "cacert", "kubelet-client-certificate",
    "kubelet-certificate-authority", "proxy-client-cert-file",
  ]

  init(_ values: FlagValues, store: StoreClient, loop: EventLoop) throws {
    let path = values.text("cluster-dir")
    let directory = path.isEmpty ? nil : try ClusterDirectory(path)
    let files = Set(Self.certificateFlags.map { values.text($0) }).subtracting([""]).sorted()
    let credentials = try values.storeConnection().credentials
    self.init(
      store: store, certificates: directory.map { .directory($0.pki) } ?? .files(files),
      certificateCheck: {
        CertificateLifetime(start: $0, end: $1).state(at: Machine.wallTime()).rawValue
      },
      status: try directory.map {
        try StatusProgram(directory: $0.path, format: .json).inBackground()
      }
    ) { urls in
      let options = StoreClientOptions(requestTimeout: Self.memberTimeout)
      return try StoreClient(
        endpoints: urls, credentials: credentials, options: options, loop: loop)
    } explain: { evidence in
      var scheduling = SchedulerConfiguration()
      if let file = directory?.schedulerFile, Files.exists(file) {
        scheduling = try SchedulerConfiguration(file: file)
      }
      return try await ObjectAccess(client: store).explanation(
        of: evidence.subject, among: evidence.view, isPartial: evidence.isPartial,
        scheduling: scheduling)
    }
  }
}
