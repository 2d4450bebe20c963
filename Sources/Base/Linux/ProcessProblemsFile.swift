public import Base

/// The current problems of this process, which `keelson status` reads through `/proc`.
///
/// They are kept in a memfd file, which needs neither the store, a port nor a working disk, and
/// cannot outlive its process.
public enum ProcessProblemsFile {
  private final class Storage: Sendable {
    let file: FileDescriptor
    let bySource = Guarded<[String: [OperationalProblem]]>([:])

    init() throws(Errno) { file = try Files.makeMemoryFile(named: ProcessProblemsFile.fileName) }
  }

  private static let fileName = "keelson-problems"
  private static let storage = try? Storage()
  /// The number of descriptors that `read` searches. A server may have thousands.
  private static let descriptorsMax = 64
  private static let countMax = 10
  private static let fieldBytesMax = 800

  /// Creates the memfd file. Call it at startup, so that `read` finds it among the low descriptors.
  public static func createFile() { _ = storage }

  /// Replaces the problems of one part of the process. Any thread may call it.
  public static func set(_ problems: [OperationalProblem], of source: String) {
    guard let storage else { return }
    storage.bySource.withLock { bySource in
      let problems = Array(problems.prefix(countMax))
      guard problems != bySource[source] ?? [] else { return }
      var changed = bySource
      changed[source] = problems
      let bytes = encoded(changed.sorted { $0.key < $1.key }.flatMap(\.value))
      // If memory is short, the next call tries again.
      guard (try? storage.file.write(bytes, at: 0)) != nil else { return }
      bySource = changed
    }
  }

  /// Returns the problems of a process.
  public static func read(pid: Int32) -> [OperationalProblem] {
    let path = (3..<descriptorsMax).lazy.map { "/proc/\(pid)/fd/\($0)" }.first {
      (try? Files.linkTarget($0))?.hasPrefix(bytes: "/memfd:" + fileName) == true
    }
    guard let path else { return [] }
    // Retry if decoding fails, because a read can overlap with a write.
    for _ in 0..<5 {
      if let problems = (try? Files.read(path)).flatMap(decoded) { return problems }
    }
    return []
  }

  /// The format is the line "LENGTH CHECKSUM", and then four lines for each problem.
  private static func encoded(_ problems: [OperationalProblem]) -> Bytes {
    let fields = problems.flatMap { [$0.kind.rawValue, $0.subject, $0.message, $0.fix] }
    let body = Bytes(
      fields.flatMap { $0.utf8.prefix(fieldBytesMax).map { $0 == 10 ? 0 : $0 } + [10] })
    return Bytes(joining: [Bytes("\(body.count) \(CRC32C.checksum(body))\n"), body])
  }

  private static func decoded(_ bytes: Bytes) -> [OperationalProblem]? {
    let all = bytes.array
    guard let end = all.firstIndex(of: 10) else { return all.isEmpty ? [] : nil }
    let header = String(decoding: all[..<end], as: UTF8.self).split(byte: " ")
    guard header.count == 2, let length = UInt32(header[0]) else { return nil }
    let body = all[(end + 1)...].prefix(Int(length))
    guard UInt32(header[1]) == CRC32C.checksum(Bytes(Array(body))) else { return nil }
    let fields = body.split(separator: 10, omittingEmptySubsequences: false).map {
      String(decoding: $0.map { $0 == 0 ? 10 : $0 }, as: UTF8.self)
    }
    return stride(from: 0, to: fields.count - 3, by: 4).map {
      OperationalProblem(
        OperationalProblem.Kind(rawValue: fields[$0]) ?? .other, subject: fields[$0 + 1],
        fields[$0 + 2], fix: fields[$0 + 3])
    }
  }
}
