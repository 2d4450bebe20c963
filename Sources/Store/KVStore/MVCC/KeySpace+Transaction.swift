import Base
import EtcdAPI

/// The branches that a Txn and its nested Txns take, after evaluating their compares.
///
/// All compares see the state before the Txn (etcd compareToPath).
struct TransactionBranches {
  let succeeded: Bool
  let operations: [RequestOp]
  /// The branches of the nested Txns among `operations`, in order.
  var nested: [TransactionBranches] = []
}

extension KeySpace {
  func selectBranches(_ request: TxnRequest) -> TransactionBranches {
    let succeeded = request.compare.allSatisfy { isSatisfied($0) }
    var path = TransactionBranches(
      succeeded: succeeded, operations: succeeded ? request.success : request.failure)
    for operation in path.operations {
      if case .txn(let nested) = operation.request { path.nested.append(selectBranches(nested)) }
    }
    return path
  }

  /// Checks everything that could fail before any operation runs, so that a Txn is atomic.
  func checkCanApply(_ path: TransactionBranches) throws(KVError) {
    var nested = path.nested.makeIterator()
    for operation in path.operations {
      switch operation.request {
      case .range(let request):
        try RequestValidator.validate(request)
        _ = try resolveReadRevision(request, current: revision)
        // etcd rejects a negative revision as compacted only within a Txn.
        if request.revision != 0, request.revision < compacted { throw .compacted }
      case .put(let request):
        try RequestValidator.validate(request)
        try checkCanApply(request)
      case .deleteRange(let request): try RequestValidator.validate(request)
      case .txn: if let next = nested.next() { try checkCanApply(next) }
      case nil: throw .keyNotFound
      }
    }
  }

  mutating func executeTransaction(
    _ path: TransactionBranches, _ write: inout WriteContext, _ writer: inout ResponseWriter,
    isNested: Bool = false
  ) {
    // The outer header has the revision after the Txn. It is known in advance, since it depends
    // only on whether any operation writes.
    let willWrite = isNested || willChangeState(path)
    writer.writeHeader(willWrite ? write.main : revision, isNested ? .empty : .full)
    writer.write(path.succeeded, field: 2)
    var nested = path.nested.makeIterator()
    for operation in path.operations {
      let response = writer.startMessage(field: 3)
      switch operation.request {
      case .range(let request):
        let body = writer.startMessage(field: 1)
        let current = visibleRevision(write)
        let revision = request.revision > 0 ? request.revision : current
        writeRangeFromLog(request, at: revision, current: current, &writer, .nested)
        writer.endMessage(body)
      case .put(let request):
        let body = writer.startMessage(field: 2)
        executePut(request, &write, &writer, .nested)
        writer.endMessage(body)
      case .deleteRange(let request):
        let body = writer.startMessage(field: 3)
        var deletion = RangeDeletion(request, in: write)
        _ = continueDeletion(&deletion, keysMax: .max, &writer, .nested)
        write = deletion.write
        writer.endMessage(body)
      case .txn:
        let body = writer.startMessage(field: 4)
        if let next = nested.next() { executeTransaction(next, &write, &writer, isNested: true) }
        writer.endMessage(body)
      case nil: preconditionFailure("empty operations are refused before")
      }
      writer.endMessage(response)
    }
  }

  /// Whether running the branches changes anything: they have a put, or a deletion of keys that
  /// exist before the Txn. A Txn cannot delete its own puts.
  private func willChangeState(_ path: TransactionBranches) -> Bool {
    var nested = path.nested.makeIterator()
    for operation in path.operations {
      switch operation.request {
      case .put: return true
      case .deleteRange(let request):
        let range = KeyRange(key: request.key, rangeEnd: request.rangeEnd)
        if countKeys(range, at: revision, current: revision) > 0 { return true }
      case .txn: if let next = nested.next(), willChangeState(next) { return true }
      case .range, nil: break
      }
    }
    return false
  }

  func executeReadOnlyTransaction(
    _ path: TransactionBranches, _ writer: inout ResponseWriter, isNested: Bool = false
  ) {
    writer.writeHeader(revision, isNested ? .empty : .full)
    writer.write(path.succeeded, field: 2)
    var nested = path.nested.makeIterator()
    for operation in path.operations {
      let response = writer.startMessage(field: 3)
      switch operation.request {
      case .range(let request):
        let body = writer.startMessage(field: 1)
        let readRevision = request.revision > 0 ? request.revision : revision
        writeRangeFromLog(request, at: readRevision, current: revision, &writer, .nested)
        writer.endMessage(body)
      case .txn:
        let body = writer.startMessage(field: 4)
        if let next = nested.next() { executeReadOnlyTransaction(next, &writer, isNested: true) }
        writer.endMessage(body)
      case .put, .deleteRange, nil: preconditionFailure("a read-only Txn only reads")
      }
      writer.endMessage(response)
    }
  }

  // MARK: Compares

  /// Evaluates a compare like etcd's applyCompare: every key in the range must satisfy it. An empty
  /// range counts as one key with all numbers zero, and fails any value comparison.
  private func isSatisfied(_ compare: Compare) -> Bool {
    let range = KeyRange(key: compare.key, rangeEnd: compare.rangeEnd)
    if range.isSingle { return compare.isSatisfiedBy(record(of: range.start, at: revision)) }
    var values: [UInt64] = []
    var cursor = tree.cursor(from: range.start, to: range.end)
    var hasMore = true
    var isEmpty = true
    while hasMore {
      values.removeAll(keepingCapacity: true)
      hasMore = tree.readValues(&cursor, limit: 256, countedOnly: true, into: &values)
      for value in values {
        isEmpty = false
        if !compare.isSatisfiedBy(log.record(value)) { return false }
      }
    }
    return !isEmpty || compare.isSatisfiedBy(Optional<LogRecord>.none)
  }
}

extension Compare {
  fileprivate func isSatisfiedBy(_ record: LogRecord?) -> Bool {
    if target == .value && record == nil { return false }
    let order = comparisonResult(of: record)
    switch result {
    case .equal: return order == 0
    case .greater: return order > 0
    case .less: return order < 0
    case .notEqual: return order != 0
    case .unrecognized: return true
    }
  }

  /// Returns a negative, zero or positive number if the record's field is less than, equal to or
  /// greater than the request's value. As in etcd's compareKV, the request's value counts as zero
  /// if `targetUnion` does not match `target`.
  private func comparisonResult(of record: LogRecord?) -> Int {
    let fields = record?.knownFields ?? LogRecord.KeyValueFields()
    var expected: Int64 = 0
    let actual: Int64
    switch target {
    case .version:
      actual = fields.version
      if case .version(let number) = targetUnion { expected = number }
    case .create:
      actual = fields.createRevision
      if case .createRevision(let number) = targetUnion { expected = number }
    case .mod:
      actual = fields.modRevision
      if case .modRevision(let number) = targetUnion { expected = number }
    case .lease:
      actual = fields.lease
      if case .lease(let number) = targetUnion { expected = number }
    case .value:
      var value = Bytes()
      if case .value(let bytes) = targetUnion { value = bytes }
      defer { record?.verifyBody() }
      return record.map { $0.memory.compare(fields.value, with: value) } ?? 0
    case .unrecognized: return 0
    }
    return actual == expected ? 0 : actual < expected ? -1 : 1
  }
}
