import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerKit
import Testing

@testable import ClusterCore
@testable import Simulator

/// Simulated hosts on which a test runs one step at a time. The hosts are named h0, h1 and so on,
/// and have the addresses 10.0.0.1, 10.0.0.2 and so on. Their agents run whenever the step sleeps.
final class TestCluster {
  static let directory = SimulatedMachine.directory

  private var simulation = LifecycleRun(seed: 1)
  /// The effects of the last step, in order.
  private(set) var effects: [HostEffect] = []
  /// Sees each effect of a step first. It returns true if it has performed the effect itself, and
  /// throws to make the effect fail.
  var script: (HostEffect, inout HostState) throws -> Bool = { _, _ in false }
  /// Replaces the properties of the program that runs a step.
  var system: HostSystem?

  struct Interruption: Error {}

  var world: SimulatedCluster {
    get { simulation.cluster }
    set { simulation.cluster = newValue }
  }

  var store: SimulatedStore {
    get { world.stores[world.stores.count - 1] }
    set { world.stores[world.stores.count - 1] = newValue }
  }

  /// Creates a running cluster with `keelson init` on h0, and one joined host for each of `others`.
  convenience init(joining others: [HostRoles] = []) throws {
    self.init(emptyHosts: 1 + others.count)
    try run(simulation.command(for: .initialize(0)))
    for (host, roles) in zip(1..., others) { try run(join(host, as: roles), on: host) }
    runAgents()
  }

  /// Creates hosts without a cluster.
  init(emptyHosts count: Int) {
    for _ in 0..<count { addHost() }
  }

  @discardableResult func addHost() -> Int {
    let index = world.hosts.count
    let address = IPv4Address(bits: 0x0A00_0001 + UInt32(index))
    world.hosts.append(SimulatedMachine(name: "h\(index)", address: address))
    return index
  }

  /// Creates a token, and returns the steps of `keelson join`.
  func join(_ host: Int, as roles: HostRoles, through server: Int = 0) throws -> HostStep {
    try simulation.command(for: .join(host, through: server, roles: roles, replaces: false))
  }

  func plan(_ host: Int = 0) throws -> ClusterPlan { try world.hosts[host].files.requirePlan() }

  func powerOff(_ host: Int) { simulation.powerOff(host) }

  func powerOn(_ host: Int) {
    simulation.powerOn(host)
    runAgents(for: .seconds(8))
  }

  /// Lets the host agents finish their work, while this much time passes.
  func runAgents(for time: Duration = .zero) {
    let end = world.clock.instant + time
    repeat {
      world.changes += 1
      simulation.settle()
      while simulation.step() {}
      world.advanceTime(by: min(.seconds(4), end - world.clock.instant))
    } while world.clock.instant < end
  }

  /// Runs a step to its end. With `limit`, it throws `Interruption` after that many effects, as if
  /// its process were killed.
  @discardableResult
  func run(_ step: HostStep, on host: Int = 0, killedAfter limit: Int = .max) throws -> HostState {
    var task = HostTask(step, state: world.initialState(on: host))
    let id = world.nextID()
    effects = []
    defer { world.releaseLocks(of: id, on: host) }
    while let effect = try task.nextEffect() {
      guard effects.count < limit else { throw Interruption() }
      effects.append(effect)
      do { try perform(effect, on: host, task: id, &task.state) } catch { try task.fail(error) }
      task.state.clock = world.clock(on: host)
    }
    return task.state
  }

  private func perform(_ effect: HostEffect, on host: Int, task: Int, _ state: inout HostState)
    throws
  {
    guard try !script(effect, &state) else { return }
    if case .sleep(let time) = effect { return runAgents(for: max(time, .seconds(2))) }
    if case .file(.readAll) = effect, let system {
      let disk = world.hosts[host].disk
      state.files = try HostFiles(
        in: Self.directory, system: system, read: { disk.files[$0] },
        hasData: { _ in disk.member != nil })
      return
    }
    let changes = world.changes
    guard try world.perform(effect, on: host, task: task, &state) else {
      throw CommandError("the watch would wait forever")
    }
    if world.changes != changes { simulation.settle() }
  }

  /// Returns the message and the advice of the error with which a step fails.
  func failure(
    of step: HostStep, on host: Int = 0, sourceLocation: SourceLocation = #_sourceLocation
  ) -> String {
    do { try run(step, on: host) } catch {
      return error.messageWithoutAdvice + "\n" + ((error as? any AdvisingError)?.advice ?? "")
    }
    Issue.record("the step has succeeded: \(output)", sourceLocation: sourceLocation)
    return ""
  }

  // MARK: - Observations

  /// The names of the last step's effects, such as `process.terminate`.
  var names: [String] { effects.map(\.name) }

  /// The messages of the last step, one on each line.
  var output: String {
    effects.compactMap { effect -> String? in
      switch effect {
      case .message(.step(let step, let detail)): "\(step): \(detail)"
      case .message(.output(let text)), .message(.notice(let text)): text
      case .message(.log(_, let text, let fields)): text + fields.map { " \($0)=\($1)" }.joined()
      default: nil
      }
    }.joined(separator: "\n")
  }

  /// Returns a file of a host by its absolute path.
  subscript(file path: String, on host: Int = 0) -> Bytes? {
    get { world.hosts[host].disk.files[path] }
    set { world.hosts[host].disk.set(path, to: newValue) }
  }

  subscript(object key: ObjectKey) -> JSONValue? {
    get { store[StoreKey.object(key).bytes]?.value.json }
    set { store.set(StoreKey.object(key).bytes, to: newValue) }
  }
}

extension HostEffect {
  var name: String {
    func caseName(_ value: Any) -> String {
      Mirror(reflecting: value).children.first?.label ?? "\(value)"
    }
    guard let group = Mirror(reflecting: self).children.first, group.label != "sleep" else {
      return "sleep"
    }
    return "\(group.label ?? "").\(caseName(group.value))"
  }
}
