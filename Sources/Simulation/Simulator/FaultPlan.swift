import Base
import EtcdAPI
import KVStore
import StoreServerCore
import WAL

/// The parameters of one seed: sizes, durations and fault probabilities.
struct FaultPlan {
  enum Fault: CaseIterable {
    case crash, crashAtEffect, crashOfAll, partition, oneWay, clog, pause, breakLink, diskStall
    case diskFull, syncError, slowLink, clockJump, slowDisk, hungDisk, narrowLink
  }

  var memberCount: Int
  let clientCount: Int
  let heartbeat: Duration
  let faultTime: Duration
  let healingTime = Duration.seconds(8)
  /// The multiplier for sizes. Control plane objects are larger than those of the key-value
  /// workload.
  private let scale: Int
  /// The fault kinds of this seed. A few kinds at a time find more bugs than all together.
  let faults: [Fault]
  let pauseBetweenFaults: Int
  let frameLoss: Probability
  /// How often a component's watch stream lags behind the others on its connection, as if its
  /// flow-control window were full.
  let streamDelayRate: Probability
  let watches: [WatchCreateRequest]
  private let segmentBytes: Int
  private let checkpointLogBytes: UInt64
  private let logTailBytes: Int
  /// The auto-compaction retention. It is nil for half of the seeds, so that only clients compact.
  let retention: Duration?

  init(random: inout PRNG) {
    heartbeat = .milliseconds(100)
    scale = 1
    memberCount = random.oneIn(12) ? 1 : 3
    clientCount = 3 + random.randomBelow(3)
    faultTime = .seconds(8 + random.randomBelow(10))
    let faultKindCount = random.randomBelow(5)
    faults = (0..<faultKindCount).map { _ in random.pick(Fault.allCases) }
    pauseBetweenFaults = 300 + random.randomBelow(2_500)
    frameLoss = random.oneIn(2) ? .never : Probability(1, in: 200)
    streamDelayRate = .never
    segmentBytes = (80 << 10) + (16 << 10) * random.randomBelow(4)
    checkpointLogBytes = (8 << 10) << random.randomBelow(4)
    logTailBytes = random.oneIn(2) ? 0 : 4 << 10
    watches = [
      WatchCreateRequest(key: "k", rangeEnd: "l", startRevision: 1, prevKv: true),
      WatchCreateRequest(key: Bytes([0]), rangeEnd: Bytes([0]), startRevision: 1),
      WatchCreateRequest(key: "k1", startRevision: 1, progressNotify: true),
    ]
    retention = Self.randomRetention([300, 1_000, 2_000], &random)
  }

  /// Creates the plan for a store under a control plane: larger requests, and only faults from
  /// which the store recovers by itself.
  init(controlPlane random: inout PRNG, isFaultFree: Bool) {
    let kinds: [Fault] = [
      .crashAtEffect, .crashOfAll, .partition, .oneWay, .clog, .pause, .breakLink, .diskStall,
      .syncError, .slowLink,
    ]
    heartbeat = .milliseconds(200)
    scale = 16
    memberCount = random.oneIn(12) ? 1 : 3
    clientCount = 0
    faultTime = .seconds(0)
    let faultKindCount = random.randomBelow(3)
    let chosen = (0..<faultKindCount).map { _ in random.pick(kinds) }
    faults = isFaultFree ? [] : chosen
    pauseBetweenFaults = 2_000 + random.randomBelow(8_000)
    frameLoss =
      random.randomBool(Probability(3, in: 4)) || isFaultFree ? .never : Probability(1, in: 200)
    streamDelayRate = isFaultFree ? .never : Probability(1, in: 40)
    segmentBytes = 512 << 10
    checkpointLogBytes = (128 << 10) << random.randomBelow(4)
    logTailBytes = random.oneIn(2) ? 0 : 64 << 10
    watches = []
    retention = Self.randomRetention([1_000, 5_000, 20_000], &random)
  }

  private static func randomRetention(_ milliseconds: [Int], _ random: inout PRNG) -> Duration? {
    let chosen = random.pick(milliseconds)
    return random.oneIn(2) ? .milliseconds(chosen) : nil
  }

  /// Sets small limits, so that segments rotate, checkpoints are written and peers need snapshots.
  func applySmallLimits(_ configuration: inout MemberConfiguration) {
    configuration.heartbeat = heartbeat
    configuration.wal.segmentBytes = segmentBytes
    configuration.wal.batchBytesMax = scale * 8 << 10
    configuration.limits.requestBytesMax = scale * 4 << 10
    configuration.limits.batchBytesMax = scale * 4 << 10
    if let retention { configuration.limits.autoCompaction = .periodic(retention: retention) }
    configuration.limits.checkpointLogBytes = checkpointLogBytes
    configuration.logTailBytesMax = logTailBytes
    configuration.logCatchUpBytesMax = 4 * logTailBytes
    configuration.limits.snapshotChunkBytes = scale * 1 << 10
    configuration.limits.checkpointWriteBytes = scale * 4 << 10
    configuration.limits.appliedBytesPerStep = scale * 2 << 10
    configuration.limits.readBytesPerStep = scale * 4 << 10
    configuration.limits.deletedKeysPerStep = scale * 2
    configuration.limits.compactionBytesPerStep = scale * 2 << 10
    configuration.limits.hashCheckPeriod = .seconds(2 * scale)
    configuration.limits.watermarkWritePeriod = .seconds(scale)
    if !watches.isEmpty { configuration.limits.watchProgressPeriod = .milliseconds(300) }
    configuration.keySpace.segmentBytes = scale * 4 << 10
  }
}

extension SimulationWorld {
  func injectFault() {
    guard !isFaultFree, !plan.faults.isEmpty else { return }
    let fault = random.pick(plan.faults)
    counters.faults += 1
    inject(fault, at: random.randomBelow(hosts.count))
    queue.schedule(.fault, after: .milliseconds(random.randomBelow(2 * plan.pauseBetweenFaults)))
  }

  private func inject(_ fault: FaultPlan.Fault, at number: Int) {
    let host = hosts[number]
    switch fault {
    case .crash: crashMember(number)
    case .crashAtEffect: host.effectsBeforeCrash = random.randomBelow(30)
    case .crashOfAll: for other in hosts.indices { crashMember(other) }
    case .partition: partitionOrHealHost(number, isOneWay: false)
    case .oneWay: partitionOrHealHost(number, isOneWay: true)
    case .clog: toggleOutgoingBlock(number)
    case .pause: pause(host)
    case .breakLink: for peer in hosts.indices where peer != number { breakLink(number, peer) }
    case .diskStall: host.stalledUntil = queue.now + .milliseconds(100 + random.randomBelow(3_000))
    case .diskFull:
      host.mayStop = true
      host.disk.capacityBytes = host.disk.capacityBytes == .max ? 0 : .max
    case .syncError:
      guard host.member != nil else { return }
      host.mayStop = true
      host.disk.syncsToFail = 1
    case .slowLink:
      for peer in hosts.indices where peer != number {
        links[number][peer].extraLatency = .milliseconds(random.randomBelow(120))
      }
    case .clockJump: host.wallOffset += Int64(random.randomBelow(7_200_000)) - 3_600_000
    case .slowDisk:
      host.syncDelay = host.syncDelay == .zero ? .milliseconds(random.randomBelow(1_500)) : .zero
    case .hungDisk: setDiskHung(!host.isDiskHung, of: host)
    case .narrowLink:
      let rate = random.randomBool(Probability(2, in: 3)) ? 10_000 << random.randomBelow(4) : nil
      for peer in hosts.indices where peer != number { links[peer][number].bytesPerSecond = rate }
    }
  }

  /// Blocks or unblocks the traffic between a host and its peers. Blocking may break connections.
  private func partitionOrHealHost(_ number: Int, isOneWay: Bool) {
    let isBlocked = random.randomBool(Probability(2, in: 3))
    for peer in hosts.indices where peer != number {
      setBlocked(isBlocked, from: number, to: peer)
      if !isOneWay || !isBlocked { setBlocked(isBlocked, from: peer, to: number) }
      if isBlocked, random.oneIn(2) { breakLink(number, peer) }
    }
  }

  /// Blocks or unblocks a host's outgoing frames. Blocked frames later arrive together.
  private func toggleOutgoingBlock(_ number: Int) {
    for peer in hosts.indices where peer != number {
      let isBlocked = !links[number][peer].isBlocked
      setBlocked(isBlocked, from: number, to: peer)
    }
  }

  private func pause(_ host: SimulatedHost) {
    guard host.member != nil, !host.isPaused else { return }
    host.isPaused = true
    queue.schedule(
      .unpause(host: host.number), after: .milliseconds(100 + random.randomBelow(4_000)))
  }

  /// Ends the faults: starts stopped members, repairs partitions and frees full disks.
  func endFaults() {
    isFaultFree = true
    faultFreeSince = queue.now
    for host in hosts {
      host.effectsBeforeCrash = nil
      host.disk.capacityBytes = .max
      host.disk.syncsToFail = 0
      host.disk.operationsBeforeCrash = nil
      host.stalledUntil = queue.now
      host.syncDelay = .zero
      setDiskHung(false, of: host)
      unpauseMember(host.number)
      for peer in hosts.indices where peer != host.number {
        links[host.number][peer].extraLatency = .zero
        links[host.number][peer].bytesPerSecond = nil
        setBlocked(false, from: host.number, to: peer)
      }
      queue.schedule(.start(host: host.number), after: .milliseconds(100))
    }
  }
}
