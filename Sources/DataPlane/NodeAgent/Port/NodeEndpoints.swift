import Base
import EventLoop
import HTTP
import JSON
import Linux
import NodeAgentCore
import Objects
import PodHistory

/// The endpoints of the agent's port that describe the whole node. Use it only on the loop's
/// thread.
final class NodeEndpoints {
  struct Page: Sendable {
    let contentType: Bytes
    let body: Bytes
  }

  typealias Reply = (Result<Page, Errno>) -> Void

  let usage: UsageSampler
  private let node: String
  private let podsFolder: String
  private let host: CoreHost<AgentCore>
  private let metrics: AgentMetrics
  private let archive: PodArchive
  private let figures: SharedReading<NodeStats>
  private let disks: SharedReading<StatsSummary>
  private let volumes: SharedReading<String>
  private let podList: SharedReading<Page>

  init(
    _ configuration: AgentConfiguration, host: CoreHost<AgentCore>, metrics: AgentMetrics,
    archive: PodArchive, loop: EventLoop, logger: Logger
  ) throws(Errno) {
    node = configuration.node
    podsFolder = configuration.podsFolder
    self.host = host
    self.metrics = metrics
    self.archive = archive
    figures = try SharedReading(loop: loop)
    disks = try SharedReading(loop: loop)
    volumes = try SharedReading(loop: loop)
    podList = try SharedReading(loop: loop)
    usage = try UsageSampler(podsFolder: podsFolder, loop: loop, logger: logger) {
      host.core.runningContainers
    }
    usage.onUsage = { archive.note($0) }
  }

  func own(_ reply: @escaping Reply) {
    volumes.read { [pods = host.core.runningPods] () throws(Errno) in
      VolumeStats.page(of: pods, measure: VolumeStats.read)
    } completion: { [metrics] result in
      reply(result.map { Page(metrics: metrics.page() + $0) })
    }
  }

  /// Reads the kernel's counters anew, so that a rate is right at any interval of scraping.
  func containers(as text: @escaping (NodeStats) -> String, _ reply: @escaping Reply) {
    figures.read { [pods = host.core.runningPods, podsFolder] () throws(Errno) in
      try NodeStats.read(pods, podsFolder: podsFolder)
    } completion: { result in
      reply(result.map { Page(metrics: text($0)) })
    }
  }

  func summary(_ reply: @escaping Reply) {
    disks.read { [pods = host.core.runningPods, node, podsFolder] () throws(Errno) in
      try StatsSummary.read(pods, node: node, podsFolder: podsFolder)
    } completion: { [usage] result in
      usage.measure { measured in reply(result.map { Page(json: $0.json(with: measured)) }) }
    }
  }

  var probes: Page { Page(metrics: metrics.probes.page) }

  var runningPods: Page { Page(json: PodListing.json(ofRunning: host.core.runningPods)) }

  func pods(_ reply: @escaping Reply) {
    podList.read(
      { [listing = host.core.podListing] () throws(Errno) in Page(json: listing.json) },
      completion: reply)
  }

  func gonePods(_ query: GoneQuery, _ reply: @escaping Reply) {
    archive.search(query) { result in reply(result.map { Page(json: $0.json) }) }
  }
}

extension NodeEndpoints.Page {
  fileprivate init(metrics: String) {
    self.init(contentType: "text/plain; version=0.0.4; charset=utf-8", body: Bytes(metrics))
  }

  init(json: JSONValue) {
    self.init(contentType: "application/json", body: Bytes(json.text()))
  }
}
