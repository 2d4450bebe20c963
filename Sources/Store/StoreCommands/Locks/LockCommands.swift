import Base
import EtcdAPI
import StoreClient

extension StoreCommand {
  static let lock = StoreCommand(
    "lock", operands: "NAME [-- PROGRAM ARGUMENTS...]", takesProgram: true,
    summary: "Hold a distributed lock while running a command, or until interrupted.",
    flags: { declareTTLFlag(&$0, default: "10") }
  ) { (values, session) async throws(CommandFailure) in
    let operands = values.operands + session.program
    guard let name = operands.first else {
      throw CommandFailure(
        .badArguments, "lock takes a lock name argument and an optional command to execute")
    }
    try session.rejectTableFormat()
    try await LockHolder(
      session: session, name: name, value: Bytes(), ttlSeconds: ttl(values),
      program: Array(operands.dropFirst()), lossMessage: "session expired"
    ).run()
  }

  static let elect = StoreCommand(
    "elect", operands: "NAME [PROPOSAL]",
    summary: "Join a leader election as a candidate, or watch the election.",
    flags: { flags in
      flags.declare(
        "listen", letter: "l", .boolean,
        help: "print each elected leader instead of joining as a candidate")
      declareTTLFlag(&flags, default: "60")
    }
  ) { (values, session) async throws(CommandFailure) in
    try session.rejectTableFormat()
    switch (values.operands.count, values.boolean("listen")) {
    case (1, true): try await session.observeElection(values.operands[0])
    case (2, false):
      try await LockHolder(
        session: session, name: values.operands[0],
        value: ArgumentEncoding.decode(values.operands[1]),
        ttlSeconds: ttl(values), program: [], lossMessage: "elect: session expired"
      ).run()
    case (1, false): throw CommandFailure(.badArguments, "no proposal argument but -l not set")
    case (2, true): throw CommandFailure(.badArguments, "proposal given but -l is set")
    default:
      throw CommandFailure(
        .badArguments, "elect takes one election name argument and an optional proposal argument")
    }
  }

  private static func declareTTLFlag(_ flags: inout FlagSet, default seconds: String) {
    flags.declare(
      "ttl", .integer, default: seconds,
      help: "seconds after which the lock or leadership is released if this client stops "
        + "responding")
  }

  /// Like etcdctl, uses 60 seconds for a TTL that is not positive.
  private static func ttl(_ values: FlagValues) -> Int64 {
    values.integer("ttl") > 0 ? values.integer("ttl") : 60
  }
}

extension CommandSession {
  /// Prints the leader's key whenever the leader or its value changes, until a signal arrives.
  fileprivate func observeElection(_ name: String) async throws(CommandFailure) {
    let (client, prefix) = (try makeClient(), LockCandidate.keyPrefix(of: name))
    try await runUntilStopSignal { () async throws(CommandFailure) in
      var view = ElectionCandidates()
      do throws(StoreError) {
        while !Task.isCancelled { try await watchCandidates(prefix, with: client, &view) }
      } catch {
        if error != .cancelled { throw CommandFailure(error) }
      }
    }
  }

  /// Lists the candidates and watches them. Returns if the history was compacted.
  private func watchCandidates(
    _ prefix: Bytes, with client: StoreClient, _ view: inout ElectionCandidates
  ) async throws(StoreError) {
    func printLeader(_ leader: KeyValue?, _ header: ResponseHeader?) {
      // Printing fails only for the table format, which the command has already rejected.
      if let leader { try? self.show(RangeResponse(header: header, kvs: [leader])) }
    }
    let list = try await client.range(RangeRequest(prefix: prefix))
    printLeader(view.replace(with: list.kvs), list.header)
    let next = (list.header?.revision ?? 0) + 1
    do throws(StoreError) {
      for try await batch in client.watch(WatchCreateRequest(prefix: prefix, startRevision: next)) {
        for leader in view.apply(batch.events) { printLeader(leader, batch.header) }
      }
    } catch .compacted {
      return
    }
  }
}
