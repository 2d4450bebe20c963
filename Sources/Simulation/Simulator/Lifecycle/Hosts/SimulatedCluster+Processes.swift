import Base
import ClusterCore
import NodeAgentCore

/// The files, processes and network of one machine.
extension SimulatedCluster {
  private var directory: ClusterDirectory { SimulatedMachine.directory }

  mutating func perform(_ effect: FileEffect, on host: Int, task: Int, _ state: inout HostState)
    throws
  {
    switch effect {
    case .readAll: state.files = hosts[host].files
    case .read(let path), .checkExistence(let path): state.contents = contents(of: path, on: host)
    case .write(let path, let contents), .replace(let path, let contents):
      guard hosts[host].disk.files[path] != contents else { return }
      try willWrite(on: host)
      hosts[host].disk.set(path, to: contents)
    case .rename(let path, _):
      // The supervisor starts a successor, which terminates the old process.
      for name in hosts[host].processes.keys.sorted() where directory.pidFile(of: name) == path {
        stopProcess(name, on: host)
      }
    case .remove(let paths):
      for path in paths { hosts[host].disk.set(path, to: nil) }
      if paths.contains(directory.dataPath(of: hosts[host].memberName)) {
        hosts[host].disk.member = nil
      }
    case .removeDurably(let path): hosts[host].disk.set(path, to: nil)
    case .lock(let lock):
      if hosts[host].locks[lock] == nil { hosts[host].locks[lock] = task }
      // Taking the lock of the files blocks, so no task can see it held.
      if hosts[host].locks[lock] == task || lock == .files { state.locks.insert(lock) }
    case .unlock(let lock):
      if hosts[host].locks[lock] == task { hosts[host].locks[lock] = nil }
      state.locks.remove(lock)
    case .saveSession:
      hosts[host].disk.set(
        directory.hostAgentSession, to: session(of: HostMembership.hostAgentName, on: host))
    case .deleteKeys:
      (hosts[host].disk.authorities, hosts[host].disk.certificate) = (nil, nil)
      for path in hosts[host].disk.files.keys where path.hasPrefix(bytes: directory.pki) {
        hosts[host].disk.set(path, to: nil)
      }
      changes += 1
    case .moveDataAside:
      hosts[host].disk.member = nil
      changes += 1
    case .prepareDirectory, .validate: break
    }
  }

  private func contents(of path: String, on host: Int) -> Bytes? {
    let machine = hosts[host]
    if let contents = machine.disk.files[path] { return contents }
    if path.hasSuffix(bytes: "ca.crt") {
      return machine.disk.authorities?.trusted.values.first.map { Bytes($0) }
    }
    if path == directory.dataPath(of: machine.memberName) {
      return machine.disk.member.map { _ in Bytes() }
    }
    guard path == directory.sessionFile(of: machine.name), connectedStore(of: host) != nil else {
      return nil
    }
    return session(of: machine.name, on: host)
  }

  private func session(of process: String, on host: Int) -> Bytes? {
    hosts[host].processes[process].map {
      Bytes("\($0.identity.pid) \($0.identity.startTicks) boot")
    }
  }

  // MARK: - Processes

  mutating func perform(_ effect: ProcessEffect, on host: Int, _ state: inout HostState) throws {
    func name(of process: HostProcess) -> String? {
      hosts[host].processes.first { $0.value.identity.pid == process.pid }?.key
    }
    func read(_ name: String, expecting program: String? = nil) -> HostProcess? {
      hosts[host].processes[name].map { process in
        var identity = process.identity
        identity.ageSeconds = (clock.instant - process.started).components.seconds
        identity.runsOtherProgram =
          program.map { build(of: $0, on: host) != process.build } ?? false
        return identity
      }
    }
    switch effect {
    case .read(let names):
      state.isSupervised = hosts[host].isSupervised
      for name in names { state.processes[name] = read(name) }
    case .inspect(let table):
      state.isSupervised = hosts[host].isSupervised
      state.processes[ProcessTable.supervisorName] = read(
        ProcessTable.supervisorName, expecting: SimulatedMachine.executable)
      for row in table.rows {
        state.processes[row.name] = read(row.name, expecting: row.arguments[0])
      }
    case .find(let process): state.isAlive = name(of: process) != nil
    case .signal(_, .hangUp):
      guard let old = hosts[host].processes[ProcessTable.supervisorName],
        let program = hosts[host].disk.table.program
      else { return }
      hosts[host].processes[ProcessTable.supervisorName] = .init(
        identity: old.identity, build: build(of: program, on: host), started: old.started)
      changes += 1
    case .signal(let process, _): if let name = name(of: process) { stopProcess(name, on: host) }
    case .terminate(let processes, _):
      for name in processes.compactMap(name) { stopProcess(name, on: host) }
    case .startSupervisor:
      if !hosts[host].isSupervised {
        startProcess(ProcessTable.supervisorName, [SimulatedMachine.executable], on: host)
      }
    case .startShutdown:
      if hosts[host].files.history.removed.contains(hosts[host].record?.uid ?? "") == false {
        let age =
          clock.instant
          - (hosts[host].processes[ProcessTable.supervisorName]?.started ?? clock.instant)
        checkInvariant(
          age < .seconds(120) || !isServingPods(host),
          "\(hosts[host].name) was serving, and stopped for a restored copy")
      }
      stoppingHosts.append(host)
      changes += 1
    case .savePreviousVersion(let process, let table):
      let successor = Bytes("\(hosts[host].disk.build)")
      guard hosts[host].disk.files[directory.successorFile] != successor else { return }
      try willWrite(on: host)
      guard let running = name(of: process).flatMap({ hosts[host].processes[$0]?.build }) else {
        throw CommandError("cannot read \(process.program): the process has exited")
      }
      hosts[host].disk.previousBuild = running
      hosts[host].disk.set(directory.previousTableFile, to: table.encoded)
      hosts[host].disk.set(directory.successorFile, to: successor)
    case .readPredecessors, .readPods, .checkHandover, .checkSupervisor, .readBuild, .checkVersions,
      .checkCapabilities, .checkPrivileges, .lockSupervisor, .readUnpaused,
      .findSidecars, .releaseNodes, .requestPodShutdown, .readPodShutdown, .cancelPodShutdown:
      break
    }
  }

  /// Whether the host's own store has a quorum and a connected node.
  private func isServingPods(_ host: Int) -> Bool {
    guard hosts[host].roles.isServer,
      let store = hosts[host].roles.contains(.store)
        ? servingStore(on: host) : connectedStore(of: host),
      hosts[host].record.map(stores[store].records.hostList.contains) == true
    else { return false }
    return stores[store].records.hostList.hosts.contains {
      stores[store][NodeStoreKeys(node: $0.name).heartbeat] != nil
    }
  }

  private func build(of program: String, on host: Int) -> Int {
    program == SimulatedMachine.executable
      ? hosts[host].disk.build : hosts[host].disk.previousBuild ?? 0
  }

  private mutating func startProcess(_ name: String, _ command: [String], on host: Int) {
    let id = nextID()
    var identity = HostProcess(pid: Int32(id), startTicks: UInt64(id))
    identity.arguments = Array(command.dropFirst())
    let build = build(of: command[0], on: host)
    hosts[host].processes[name] = .init(identity: identity, build: build, started: clock.instant)
    changes += 1
    guard name == HostMembership.hostAgentName else { return }
    let state = initialState(on: host)
    (hosts[host].agent, hosts[host].agentWake) = (
      HostCore(HostAgentJobs.all, state: state), clock.instant
    )
  }

  mutating func stopProcess(_ name: String, on host: Int) {
    let (machine, row) = (hosts[host], hosts[host].disk.table[name])
    if let running = machine.processes[name]?.build,
      let next = row.map({ build(of: $0.arguments[0], on: host) }), machine.isSupervised,
      running != next, let upgrade = machine.locks[.command], machine.locks[.replacement] == upgrade
    {
      checkInvariant(
        running > next
          || machine.disk.previousBuild == running
            && (machine.disk.backedUpBuild == running || !machine.roles.isServer),
        "\(machine.name) was upgraded without a backup or without a copy of its version")
      if name == machine.memberName, let store = servingStore(on: host),
        stores[store].voters.count > 2, !hasRecentFault
      {
        checkInvariant(
          reachableVoters(of: host).count - 1 > stores[store].voters.count / 2,
          "the store lost its quorum while the member of \(machine.name) restarted")
      }
    }
    killProcess(name, on: host)
  }

  /// Ends a process as a crash does, so the rules for its replacement do not apply.
  mutating func killProcess(_ name: String, on host: Int) {
    hosts[host].processes[name] = nil
    if name == HostMembership.hostAgentName {
      (hosts[host].agent, hosts[host].agentWake, hosts[host].problems) = (nil, nil, [:])
    }
    changes += 1
  }

  /// Lets each supervisor start the processes of its table that are not running.
  mutating func supervise() {
    for host in hosts.indices where hosts[host].isSupervised {
      for row in hosts[host].disk.table.rows where hosts[host].processes[row.name] == nil {
        startProcess(row.name, row.arguments, on: host)
      }
    }
    for host in hosts.indices { startMember(on: host) }
    updateHeartbeats()
  }

  // MARK: - The network

  func perform(_ effect: NetworkEffect, on host: Int, _ state: inout HostState) {
    switch effect {
    case .readAddresses:
      (state.network.addresses, state.network.sourceAddress) = (
        [hosts[host].address], hosts[host].address
      )
    case .detectMembership(let record, _):
      state.network.membership = HostMembership(
        host: record, hostNetwork: IPv4Range(record.address, prefixLength: 24))
    default: break
    }
  }
}
