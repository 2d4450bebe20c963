import Base
import EventLoop
import HTTP
import JSON
import Linux
import NodeAgentCore
import Objects
import PodHistory

/// The kubelet API endpoints that describe the whole node. Use it only on the loop's thread.
final class NodeHTTPEndpoints {
  struct Response: Sendable {
    let contentType: Bytes
    let body: Bytes
  }

  typealias Reply = (Result<Response, Errno>) -> Void

  let usage: UsageSampler
  private let node: String
  private let podsDirectory: String
  private let host: CoreHost<AgentCore>
  private let metrics: AgentMetrics
  private let archive: DeletedPodArchive
  private let statsReader: CoalescingReader<NodeStats>
  private let summaryReader: CoalescingReader<StatsSummary>
  private let volumeMetricsReader: CoalescingReader<String>
  private let podListReader: CoalescingReader<Response>

  init(
    _ configuration: AgentConfiguration, host: CoreHost<AgentCore>, metrics: AgentMetrics,
    archive: DeletedPodArchive, loop: EventLoop, logger: Logger
  ) throws(Errno) {
    node = configuration.node
    podsDirectory = configuration.podsDirectory
    self.host = host
    self.metrics = metrics
    self.archive = archive
    statsReader = try CoalescingReader(loop: loop)
    summaryReader = try CoalescingReader(loop: loop)
    volumeMetricsReader = try CoalescingReader(loop: loop)
    podListReader = try CoalescingReader(loop: loop)
    usage = try UsageSampler(podsDirectory: podsDirectory, loop: loop, logger: logger) {
      host.core.runningContainers
    }
    usage.onUsage = { archive.record($0) }
  }

  func serveAgentMetrics(_ reply: @escaping Reply) {
    volumeMetricsReader.read { [pods = host.core.runningPods] () throws(Errno) in
      VolumeStats.metricsText(of: pods, measure: VolumeStats.read)
    } completion: { [metrics] result in
      reply(result.map { Response(metrics: metrics.render() + $0) })
    }
  }

  /// Reads the kernel's counters for each request, so rates are correct at any scrape interval.
  func serveContainerMetrics(as text: @escaping (NodeStats) -> String, _ reply: @escaping Reply) {
    statsReader.read { [pods = host.core.runningPods, podsDirectory] () throws(Errno) in
      try NodeStats.read(pods, podsDirectory: podsDirectory)
    } completion: { result in
      reply(result.map { Response(metrics: text($0)) })
    }
  }

  func serveStatsSummary(_ reply: @escaping Reply) {
    summaryReader.read { [pods = host.core.runningPods, node, podsDirectory] () throws(Errno) in
      try StatsSummary.read(pods, node: node, podsDirectory: podsDirectory)
    } completion: { [usage] result in
      usage.measureUsage { measured in reply(result.map { Response(json: $0.json(with: measured)) })
      }
    }
  }

  var probes: Response { Response(metrics: metrics.probes.metricsText) }

  var runningPods: Response {
    Response(json: PodListing.podListJSON(ofRunning: host.core.runningPods))
  }

  func servePodList(_ reply: @escaping Reply) {
    podListReader.read(
      { [listing = host.core.podListing] () throws(Errno) in Response(json: listing.json) },
      completion: reply)
  }

  func serveDeletedPods(_ query: DeletedPodQuery, _ reply: @escaping Reply) {
    archive.search(query) { result in reply(result.map { Response(json: $0.json) }) }
  }
}

extension NodeHTTPEndpoints.Response {
  fileprivate init(metrics: String) {
    self.init(contentType: "text/plain; version=0.0.4; charset=utf-8", body: Bytes(metrics))
  }

  init(json: JSONValue) {
    self.init(contentType: "application/json", body: Bytes(json.text()))
  }
}
