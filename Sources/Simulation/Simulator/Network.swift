import Base
import StoreServerCore

/// One direction of the network link between two hosts.
struct SimulatedLink {
  /// The number of the current connection. Frames of an earlier connection are dropped.
  var connection = 0
  var isUp = false
  /// Whether this end has not been notified of a broken connection yet.
  var isDisconnectPending = false
  /// Whether frames are queued in `heldFrames` instead of being delivered.
  var isBlocked = false
  var heldFrames: [SimulatedFrame] = []
  /// The arrival time of the last frame, which keeps frames in order.
  var lastArrival = Instant.start
  /// The number of frames sent on this connection.
  var sentCount = 0
  var extraLatency = Duration.zero
  /// The bandwidth; nil if it is unlimited.
  var bytesPerSecond: Int?
}

/// A message in flight between two members.
struct SimulatedFrame {
  let source: Int
  let target: Int
  let connection: Int
  let bytes: Bytes
}

extension SimulationWorld {
  func send(_ bytes: Bytes, from source: Int, to target: Int) {
    guard hosts.indices.contains(target), target != source, links[source][target].isUp else {
      return
    }
    links[source][target].sentCount += 1
    // Simulates drops from a full send queue. The queue of a new connection is empty, so its first
    // frames are never dropped.
    if !isFaultFree, links[source][target].sentCount > 8, random.randomBool(plan.frameLoss) {
      return
    }
    let delay = .microseconds(100 + random.randomBelow(400)) + links[source][target].extraLatency
    var arrival = max(queue.now + delay, links[source][target].lastArrival)
    if let rate = links[source][target].bytesPerSecond {
      // Drop the frame, because the sender's queue is full.
      if arrival - queue.now > .seconds(3) { return }
      arrival = arrival + .microseconds(bytes.count * 1_000_000 / rate)
    }
    links[source][target].lastArrival = arrival
    let frame = SimulatedFrame(
      source: source, target: target, connection: links[source][target].connection, bytes: bytes)
    queue.schedule(.frame(frame), at: arrival)
  }

  func deliverFrame(_ frame: SimulatedFrame) {
    let link = links[frame.source][frame.target]
    guard link.isUp, link.connection == frame.connection else { return }
    if link.isBlocked { return links[frame.source][frame.target].heldFrames.append(frame) }
    deliver(hosts[frame.target], .received(frame.bytes, from: hosts[frame.source].id))
  }

  // MARK: - Connections

  func scheduleConnect(_ one: Int, _ other: Int) {
    queue.schedule(
      .connect(min(one, other), max(one, other)), after: .milliseconds(5 + random.randomBelow(100)))
  }

  func connect(_ one: Int, _ other: Int) {
    guard hosts[one].isRunning, hosts[other].isRunning, !links[one][other].isUp else { return }
    let isReady =
      !links[one][other].isBlocked && !links[other][one].isBlocked
      && !links[one][other].isDisconnectPending && !links[other][one].isDisconnectPending
    guard isReady, hosts[one].acceptsConnection(to: hosts[other]),
      hosts[other].acceptsConnection(to: hosts[one])
    else {
      for (caller, callee) in [(hosts[one], hosts[other]), (hosts[other], hosts[one])] where isReady
      {
        if callee.member?.peers.removed.contains(caller.id) == true { deliver(caller, .removed) }
        // The caller knows this host only by the ID of a former member, so send it the current
        // member list.
        if !caller.acceptsConnection(to: callee), let memberList = callee.member?.reportedMemberList
        {
          deliver(caller, .memberListReceived(memberList))
        }
      }
      scheduleConnect(one, other)
      return
    }
    for (source, target) in [(one, other), (other, one)] {
      links[source][target].connection += 1
      links[source][target].isUp = true
      links[source][target].sentCount = 0
      links[source][target].heldFrames = []
    }
    deliver(hosts[one], .connected(hosts[other].id))
    deliver(hosts[other], .connected(hosts[one].id))
  }

  /// Breaks the connection between two hosts. Frames in flight are lost, and each host notices
  /// after its own delay.
  func breakLink(_ one: Int, _ other: Int) {
    guard links[one][other].isUp else { return }
    for (source, target) in [(one, other), (other, one)] {
      links[source][target].isUp = false
      links[source][target].heldFrames = []
      guard hosts[source].member != nil else { continue }
      links[source][target].isDisconnectPending = true
      // A reset is detected immediately, and an unresponsive host only after a while.
      let delay =
        random.randomBool(Probability(3, in: 4))
        ? random.randomBelow(20) : random.randomBelow(3_000)
      queue.schedule(
        .disconnected(host: source, peer: target, connection: links[source][target].connection),
        after: .milliseconds(delay))
    }
    scheduleConnect(one, other)
  }

  func detectDisconnect(at host: Int, of peer: Int, _ connection: Int) {
    guard links[host][peer].connection == connection, links[host][peer].isDisconnectPending else {
      return
    }
    links[host][peer].isDisconnectPending = false
    deliver(hosts[host], .disconnected(hosts[peer].id))
  }

  func setBlocked(_ isBlocked: Bool, from source: Int, to target: Int) {
    links[source][target].isBlocked = isBlocked
    guard !isBlocked else { return }
    for frame in exchange(&links[source][target].heldFrames, with: []) { deliverFrame(frame) }
  }
}
