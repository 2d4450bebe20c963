import Base
import EtcdAPI

/// The writes of one request. They share a main revision and increment the sub revision.
struct WriteContext {
  let main: Int64
  let user: Bytes
  var sub = 0
}

extension KeySpace {
  func startWrite(_ command: KVCommand) -> WriteContext {
    WriteContext(main: revision + 1, user: writerName(command.identity))
  }

  /// Starts the writes of a transaction and records the request's client name. The request's API
  /// user is recorded only if the caller is an API server or the store has no access control.
  ///
  /// Hashes exclude both names, because stored revisions may lack them on some members.
  func startWrite(_ command: KVCommand, _ request: TxnRequest) -> WriteContext {
    if request.client.isEmpty, request.apiUser.isEmpty { return startWrite(command) }
    var origin = WriteOrigin(storeUser: writerName(command.identity), client: request.client)
    let isAPIServer = command.identity?.organizations.contains(Self.apiServerRole) == true
    if isAPIServer || certificateRoles == nil && !auth.isEnabled {
      origin.apiUser = request.apiUser
    }
    return WriteContext(main: revision + 1, user: origin.encoded)
  }

  private static let apiServerRole: Bytes = "apiserver"

  /// Advances the revision, unless the request wrote nothing.
  mutating func commit(_ write: WriteContext) {
    if write.sub > 0 { revision = write.main }
  }

  /// Returns the revision that reads see during a write.
  func visibleRevision(_ write: WriteContext) -> Int64 {
    write.sub > 0 ? write.main : revision
  }

  /// Throws if a put needs a key or a lease that does not exist.
  func checkCanApply(_ request: PutRequest) throws(KVError) {
    if request.ignoreValue || request.ignoreLease, currentRecordOrdinal(of: request.key) == nil {
      throw .keyNotFound
    }
    if request.lease != 0 && !lessor.contains(request.lease) { throw .leaseNotFound }
  }

  mutating func executePut(
    _ request: PutRequest, _ write: inout WriteContext, _ writer: inout ResponseWriter,
    _ form: ResponseWriter.HeaderForm
  ) {
    let replaced = tree.set(request.key, to: log.nextOrdinal)
    var value = request.value
    var lease = request.lease
    var createRevision = write.main
    var version: Int64 = 1
    var oldLease: Int64 = 0
    var old: LogRecord?
    if let replaced, replaced & KeyTree.uncounted == 0, let record = log.record(replaced) {
      let fields = record.knownFields
      createRevision = fields.createRevision
      version = fields.version + 1
      oldLease = fields.lease
      if request.ignoreValue {
        value = record.memory.bytes(fields.value)
        record.verifyBody()
      }
      if request.ignoreLease { lease = oldLease }
      old = record
    }
    let change = LogChange(
      main: write.main, sub: write.sub, key: request.key,
      previous: (replaced ?? 0) & ~KeyTree.uncounted, previousLength: old?.length,
      put: LogChange.Put(
        value: value, createRevision: createRevision, version: version, lease: lease))
    log.append(change, wall: wall, user: write.user)
    write.sub += 1
    counters.puts += 1
    if lease != oldLease {
      lessor.detach(request.key, from: oldLease)
      lessor.attach(request.key, to: lease)
    }
    writer.writeHeader(write.main, form)
    if request.prevKv, let old { writer.write(old, field: 2) }
  }
}
