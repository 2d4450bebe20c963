import Base
import ClusterCore
import CommandKit
import EtcdAPI
import Linux
import StoreClient

/// The rows of `keelson status` for the sidecars beside a `keelson store up`.
struct SidecarStatus {
  let store: ClusterPlan
  let directory: ClusterDirectory

  private static let reconcilers: Bytes = "/reconcilers/"
  /// Each request skips the markers of one reconciler.
  private static let requestsMax = 200

  /// Returns the node's sidecars and the API server, if they were started on this host. A controller
  /// manager or scheduler is included only if it has exited and `electionRows` has no replica.
  func local(electionRows: [[String]]) throws -> [(
    sidecar: ClusterSnapshot.Sidecar, process: ProcessStatus?
  )] {
    guard let plan = try SidecarPlan(store: store, directory: directory).read() else { return [] }
    let processes = try ClusterProcesses(folder: directory)
    var sidecars: [ClusterSnapshot.Sidecar] =
      plan.apiServers.map { .init($0.name, command: "apiserver", finding: .apiServerDown) }
    sidecars += plan.nodes.map { .init($0, command: "agent --node \($0)", finding: .nodeAgentDown) }
    for site in plan.activeNetwork(in: directory)?.sites ?? [] {
      sidecars.append(.init(site.proxy.name, command: "proxy", finding: .proxyDown))
      sidecars.append(.init(site.nameServer.name, command: "dns", finding: .dnsDown))
    }
    for role in ClusterComponent.Role.allCases {
      let name = role.rawValue
      guard try processes.process(name) == nil,
        !electionRows.contains(where: { $0.first?.hasPrefix(bytes: name + "-") == true })
      else { continue }
      let finding: Finding.ID = role == .scheduler ? .schedulerDown : .controllerManagerDown
      sidecars.append(.init(name, command: name, finding: finding))
    }
    return try sidecars.filter { Files.exists(directory.identity(of: $0.name)) }.map {
      ($0, try processes.process($0.name))
    }
  }

  /// Returns the candidates of all elections, on any host.
  static func electionRows(_ client: StoreClient) async throws(StoreError) -> [[String]] {
    var rows = try await Elections.read(client).summaries.map { [printable($0), "-", "-", $1] }
    var elections: [Bytes: [KeyValue]] = [:]
    var request = RangeRequest(prefix: reconcilers)
    (request.limit, request.keysOnly) = (100, true)
    for _ in 0..<requestsMax {
      let page = try await client.range(request)
      for owner in Set(page.kvs.compactMap { owner(of: $0.key, under: "election") }) {
        let prefix = Bytes(joining: [owner, "election/"])
        elections[owner] = try await client.range(RangeRequest(prefix: prefix)).kvs
      }
      guard page.more, let last = page.kvs.last?.key else { break }
      let markers = owner(of: last, under: "keys").map { Bytes(joining: [$0, "keys/"]) }
      request.key = markers.map(KeyRanges.end(ofPrefix:)) ?? Bytes(last.array + [0])
    }
    for (owner, candidates) in elections.sorted(by: { $0.key < $1.key }) {
      let parts = owner.text.split(byte: "/").dropFirst()
      let actual = (parts.first ?? "").replacing(bytes: "%2F", with: "/")
      let name = "reconcile " + actual + parts.dropFirst(2).map { $0 + "/" }.joined()
      for (place, key) in candidates.sorted(by: { $0.createRevision < $1.createRevision })
        .enumerated()
      {
        let state = "\(place == 0 ? "leader" : "standby"), \(printable(key.value.text))"
        rows.append([printable(name), "-", "-", state])
      }
    }
    return rows
  }

  /// Returns the state prefix of the reconciler, or of its host, that has `key` in this directory.
  private static func owner(of key: Bytes, under name: Bytes) -> Bytes? {
    let parts = key.array.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
      .map { Bytes(Array($0)) }
    let depth = parts.count > 3 && parts[3] == "hosts" ? 5 : 3
    guard parts.count > depth + 1, parts[depth] == name else { return nil }
    return key.prefix(parts[..<depth].reduce(0) { $0 + $1.count + 1 })
  }

  /// Whoever can write an election key chooses its text.
  private static func printable(_ text: String) -> String {
    text.unicodeScalars.allSatisfy(GoText.isPrintable) ? text : GoText.quoted(text)
  }
}
