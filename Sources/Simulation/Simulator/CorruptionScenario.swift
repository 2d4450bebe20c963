import Base
import StoreServerCore

/// Corrupts the files of one running member, and simulates how its process detects and repairs the
/// damage.
final class CorruptionScenario {
  private unowned let world: SimulationWorld
  let victim: SimulatedHost

  init(of world: SimulationWorld) {
    self.world = world
    victim = world.random.pick(world.hosts)
    world.queue.schedule(.corrupt, after: .seconds(3))
  }

  /// Randomly either verifies the member's files or damages one of them, so that reads and restarts
  /// often find the damage before a verification does.
  func verifyOrDamageFile() {
    world.queue.schedule(.corrupt, after: .milliseconds(100 + world.random.randomBelow(900)))
    guard let files = victim.member?.storedFiles else { return }
    if world.isFaultFree || world.random.oneIn(3) {
      world.deliver(
        victim, files.filter { !isIntact($0) }.map { MemberEvent.verificationFailed($0.path) })
    } else if world.random.oneIn(2) {
      let candidates = files.filter { $0.path.directory != nil }
      damage(world.random.pick(candidates))
    }
  }

  private func damage(_ file: VerifiableFile) {
    world.counters.corruptions += 1
    let isLog = file.path.directory == "wal"
    // Make `log-end` durable first. Otherwise, after a power loss, a damaged log batch could not be
    // distinguished from an interrupted write.
    if isLog { victim.disk.tamperWithFile("log-end") { _ in } }
    let kind = world.random.randomBelow(8)
    guard kind > 0 else { return victim.disk.delete(file.path) }
    victim.disk.tamperWithFile(file.path) { bytes in
      // Leave the first 16 bytes intact. A file with a changed version or encryption key name is
      // rejected and requires manual repair.
      let (start, end) = (16, isLog ? min(bytes.count, Int(file.sizeMin)) : bytes.count)
      guard start < end else { return }
      let offset = start + world.random.randomBelow(end - start)
      if kind == 1 {
        bytes.removeSubrange(offset...)
      } else {
        bytes[offset] ^= 1 << UInt8(world.random.randomBelow(8))
      }
    }
  }

  private func isIntact(_ file: VerifiableFile) -> Bool {
    let disk = victim.disk
    return
      (try? file.isIntact(size: disk.size(file.path)) {
        try disk.read(file.path, offset: $0, count: $1)
      }) ?? false
  }

  /// Lets the stopped member rewrite its damaged files. Sometimes its process crashes meanwhile.
  func rewriteFiles() {
    let disk = victim.disk
    while !disk.queue.isEmpty { _ = disk.runNextOperation() }
    if !world.isFaultFree, world.random.oneIn(4) {
      disk.operationsBeforeCrash = world.random.randomBelow(20)
    }
    do throws(MemberError) {
      try victim.member?.rewriteFiles(on: disk)
    } catch {
      if !error.isSimulated { world.violations.append("cannot rewrite files: \(error)") }
    }
  }

  func startRepair(_ part: MemberError.DamagedPart) {
    victim.disk.operationsBeforeCrash = nil
    guard part == .checkpoint else {
      victim.isVacant = true
      return world.administrator = SimulatedAdministrator(of: world, rebuilding: victim)
    }
    let peers = world.hosts.filter { $0 !== victim }
    victim.repair = CheckpointRepair(
      victim.configuration, peers: peers.map(\.id), disk: victim.disk)
    world.queue.schedule(
      .tick(host: victim.number, incarnation: victim.incarnation), after: world.plan.heartbeat)
    for peer in peers { world.scheduleConnect(victim.number, peer.number) }
  }

  func stepRepair(_ events: [MemberEvent]) {
    do throws(MemberError) {
      for event in events {
        guard let effects = try victim.repair?.step(event) else { return }
        for effect in effects { world.perform(effect, at: victim) }
      }
      guard victim.repair?.isFinished == true else { return }
      world.counters.repairs += 1
    } catch {
      if error.damagedPart == .log {
        startRepair(.log)
      } else if !error.isSimulated {
        world.violations.append("cannot repair the checkpoint: \(error)")
      }
    }
    world.crashMember(victim.number)
  }

  func waitForLastRepair() {
    world.runUntil(world.queue.now + .seconds(20)) { victim.member?.stats.isReady == true }
    world.runUntil(world.queue.now + .seconds(4))
  }
}
