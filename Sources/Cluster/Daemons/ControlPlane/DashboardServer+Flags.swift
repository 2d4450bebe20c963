import APIServerCore
import Base
import ClusterCore
import CommandKit
import Dashboard
import EventLoop
import JSON
import Linux
import Objects
import ReconcilerKit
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
    let directory = try values.nonEmptyText("cluster-dir").map { try ClusterDirectory($0) }
    let files = Set(Self.certificateFlags.map { values.text($0) }).subtracting([""]).sorted()
    let credentials = try values.storeConnection().credentials
    @Sendable func schedulerConfiguration() throws -> SchedulerConfiguration {
      guard let file = directory?.schedulerFile, Files.exists(file) else { return .init() }
      return try SchedulerConfiguration(file: file)
    }
    self.init(
      store: store, certificates: directory.map { .directory($0.pki) } ?? .files(files),
      certificateCheck: {
        CertificateLifetime(start: $0, end: $1).state(at: Machine.wallTime()).rawValue
      },
      status: try directory.map {
        try StatusCommandRunner(directory: $0.path, format: .json).backgroundOutputProvider()
      }
    ) { urls in
      let options = StoreClientOptions(requestTimeout: Self.memberTimeout)
      return try StoreClient(
        endpoints: urls, credentials: credentials, options: options, loop: loop)
    } explain: { evidence in
      try await DirectObjectClient(client: store).explainStatus(
        of: evidence.subject, among: evidence.view, isPartial: evidence.isPartial,
        scheduling: schedulerConfiguration())
    } plan: { context in
      guard let json = try? JSONValue(untrusted: context.request.body) else {
        throw APIStatus.badRequest("the request body is not valid JSON")
      }
      do {
        return try await ForecastRequest(json, types: context.view.types).evaluate(
          on: DirectObjectClient(client: store), Array(context.view.objects(in: .registry)), at: 0,
          schedulerConfiguration(), allows: context.allows)
      } catch let failure as ObjectCommandError {
        throw APIStatus.badRequest(failure.message)
      }
    }
  }
}
