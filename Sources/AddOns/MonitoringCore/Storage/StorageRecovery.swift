public import Base

/// The contents of a storage directory at startup. Files with other names are ignored.
///
/// Each write-ahead log is converted to a block and never appended to again, so an incomplete last
/// write needs no repair.
public struct StorageRecovery {
  public private(set) var notes: [LogMessage] = []
  private(set) var blocks: [SeriesBlock] = []
  private(set) var heads: [SealedHeadBlock] = []
  private(set) var garbage: [FilePath] = []
  private(set) var nextNumber = 1

  public init() {}

  /// Reads the logs, and the names of the blocks. Throws on a disk error, or if a log has a later
  /// version.
  public init(reading disk: some Disk) throws(StorageError) {
    var logs: [(number: Int, file: Bytes)] = []
    do {
      for name in try disk.list(nil) {
        let path = FilePath(name)
        if var block = SeriesBlock(name: name) {
          block.byteCount = Int(try disk.size(path))
          blocks.append(block)
        } else if let number = SeriesLogFile.number(inName: name) {
          logs.append((number, try disk.read(path, offset: 0, count: Int(try disk.size(path)))))
        } else if path == SeriesBlock.unfinishedPath {
          garbage.append(path)
        }
      }
    } catch {
      throw .disk(error)
    }
    blocks.sort { $0.number < $1.number }
    nextNumber = ((blocks.map(\.number) + logs.map(\.number)).max() ?? 0) + 1
    for log in logs.sorted(by: { $0.number < $1.number }) {
      try recoverLog(log.file, number: log.number)
    }
  }

  private mutating func recoverLog(_ file: Bytes, number: Int) throws(StorageError) {
    let log = SeriesLogFile(number: number, durableBytes: file.count)
    var head = HeadBlock(number: number)
    if !blocks.contains(where: { $0.number == number }) {
      try replay(file, at: log.path, into: &head)
    }
    guard let times = head.times else { return garbage.append(log.path) }
    heads.append(SealedHeadBlock(head: head, times: times, log: log))
  }

  private mutating func replay(_ file: Bytes, at path: FilePath, into head: inout HeadBlock)
    throws(StorageError)
  {
    var offset = 0
    do {
      _ = try FileHeader(decoding: file)
      var batches = FieldReader(file.dropFirst(FileHeader.byteCount))
      while !batches.isAtEnd {
        offset = file.count - batches.rest.count
        try WALSampleBatch.replay(from: &batches, into: &head)
      }
    } catch {
      let failure = StorageError(error, in: path, at: offset)
      guard error == .damaged else { throw failure }
      let loss = "lost the samples in the last \(file.count - offset) bytes of a write-ahead log"
      notes.append(LogMessage(failure, consequence: loss))
    }
  }
}
