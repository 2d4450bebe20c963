import Base
public import EtcdAPI

/// Limits the keys that one transaction visits. A transaction cannot be interrupted, and with
/// nesting, a request within the size limit can read a large range 100,000 times.
extension KeySpace {
  /// The number of keys that any transaction may visit.
  static let scannedKeysMin = 4_000_000
  /// In a larger store, the number of times that a transaction may visit all keys.
  static let fullScansMax = 8

  /// Throws if the ranges of all branches together exceed the limit. It is called before a request
  /// is proposed, so members of different releases still apply the log identically.
  public func checkScanLimit(of request: TxnRequest) throws(KVError) {
    var scans: [Scan] = []
    request.collectScannedRanges(into: &scans)
    guard scans.count > Self.fullScansMax else { return }
    var remaining = max(Self.scannedKeysMin, Self.fullScansMax * tree.count)
    for (range, limit) in scans {
      remaining -= min(limit, countKeys(range, at: revision, current: revision))
      if remaining < 0 { throw .tooManyKeysScanned }
    }
  }
}

private typealias Scan = (range: KeyRange, limit: Int)

extension TxnRequest {
  fileprivate func collectScannedRanges(into scans: inout [Scan]) {
    for compare in compare where !compare.rangeEnd.isEmpty {
      scans.append((KeyRange(key: compare.key, rangeEnd: compare.rangeEnd), .max))
    }
    for operation in success { operation.collectScannedRanges(into: &scans) }
    for operation in failure { operation.collectScannedRanges(into: &scans) }
  }
}

extension RequestOp {
  fileprivate func collectScannedRanges(into scans: inout [Scan]) {
    switch request {
    case .range(let read) where !read.rangeEnd.isEmpty:
      // Counting the keys at an earlier revision may visit the whole range, regardless of the
      // request's limit.
      let limit = read.revision > 0 ? .max : read.countOnly ? 0 : read.readLimit
      scans.append((KeyRange(key: read.key, rangeEnd: read.rangeEnd), limit))
    case .deleteRange(let delete) where !delete.rangeEnd.isEmpty:
      scans.append((KeyRange(key: delete.key, rangeEnd: delete.rangeEnd), .max))
    case .txn(let nested): nested.collectScannedRanges(into: &scans)
    case .range, .deleteRange, .put, nil: break
    }
  }
}
