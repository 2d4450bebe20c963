import Base
import EventLoop
import Linux
import NodeNetworkCore

/// Advertises a node's routes through BIRD. It runs in the proxy, on the event loop's thread.
public final class BGPSpeaker {
  private(set) var sessions = BGPSessions()
  var onFamiliesChange: (Set<IPFamily>) -> Void = { _ in }
  private let settings: BGPSettings
  private let nodeAddresses: [IPAddress]
  private let loop: EventLoop
  /// Requests to BIRD block, so they run on another thread.
  private let worker: WorkerPool
  private var bird: BIRDProcess
  private var routes: AdvertisedRoutes
  /// The configuration that BIRD should have. Nil until the first Service rules are in the kernel.
  private var desired: BIRDConfiguration?
  private var isBusy = false
  private var isClosed = false

  /// How often the sessions are checked, and BIRD is restarted if it has exited.
  private static let checkInterval = Duration.seconds(2)

  init(_ proxy: ProxySettings, loop: EventLoop) throws(Errno) {
    settings = proxy.bgp
    nodeAddresses = proxy.networks.map(\.nodeAddress)
    self.loop = loop
    // Do not advertise pod CIDRs with WireGuard, because nodes drop unencrypted packets for pods.
    routes = AdvertisedRoutes(
      node: proxy.node, networks: proxy.networks, includesPods: proxy.overlay != .wireguard)
    bird = try BIRDProcess()
    worker = try WorkerPool(threads: 1)
  }

  public static var isInstalled: Bool { BIRDProcess.daemon.executable != nil }

  public static func stopAndRemoveFiles() throws { try BIRDProcess().killAndRemoveFiles() }

  func apply(_ batch: NetworkChangeBatch) { routes.apply(batch) }

  /// Advertises the current routes. Call it after the matching Service rules are in the kernel.
  func advertiseRoutes() {
    let next = BIRDConfiguration(settings, nodeAddresses: nodeAddresses, routes: routes.ranges)
    guard next != desired else { return }
    if desired == nil { schedulePeriodicSync() }
    desired = next
    synchronizeBIRD()
  }

  /// Stops updating BIRD. It keeps running, and the next proxy process reuses it.
  func close() { isClosed = true }

  private func schedulePeriodicSync() {
    _ = loop.schedule(after: Self.checkInterval) { [weak self] in
      self?.synchronizeBIRD()
      self?.schedulePeriodicSync()
    }
  }

  private func synchronizeBIRD() {
    guard !isBusy, !isClosed, let configuration = desired else { return }
    isBusy = true
    loop.runInBackground(to: worker) { [bird] in
      var next = bird
      let sessions = next.synchronize(configuration)
      return (next, sessions)
    } completion: { [weak self] (next: BIRDProcess, sessions: BGPSessions) in
      guard let self else { return }
      let hasChanged = sessions.establishedFamilies != self.sessions.establishedFamilies
      (self.bird, self.sessions, self.isBusy) = (next, sessions, false)
      if hasChanged { self.onFamiliesChange(sessions.establishedFamilies) }
      if self.desired != configuration { self.synchronizeBIRD() }
    }
  }
}
