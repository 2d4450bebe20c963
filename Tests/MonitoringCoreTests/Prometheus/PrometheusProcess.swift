import Base
import Foundation
import JSON
import PromQL
import Testing

/// Runs Debian's prometheus on loopback with no targets, loaded with the given samples.
///
/// The samples are sent by remote write, because an OpenMetrics file cannot contain stale markers.
final class PrometheusProcess {
  private let directory: ScratchDirectory
  private let process = Process()
  private var address = ""

  init(loading series: [TimeSeries]) throws {
    directory = try ScratchDirectory()
    let log = Pipe()
    process.executableURL = try prometheusProgram("prometheus")
    process.arguments = [
      "--config.file=\(try directory.write(Bytes(), to: "empty.yml"))",
      "--storage.tsdb.path=\(directory.url.path)/data", "--web.listen-address=127.0.0.1:0",
      "--web.enable-remote-write-receiver",
    ]
    process.standardError = log
    try process.run()
    address = try Self.waitForAddress(log.fileHandleForReading)
    let samples = try directory.write(Self.writeRequest(series), to: "samples")
    try curl("--fail-with-body", "--data-binary", "@\(samples)", "http://\(address)/api/v1/write")
  }

  deinit {
    guard process.isRunning else { return }
    kill(process.processIdentifier, SIGKILL)
    process.waitUntilExit()
  }

  /// Sends all requests with a single curl invocation and returns the responses.
  func responses(to requests: [PrometheusAPIRequest]) throws -> [PrometheusAPIResponse] {
    let urls = requests.map { "url = \"http://\(address)\($0.target)\"\n" }.joined()
    let list = try directory.write(Bytes(urls), to: "urls")
    let lines = try curl("--config", list, "--write-out", "\n%{http_code}\n").split(separator: 0x0A)
    try #require(lines.count == 2 * requests.count)
    return try requests.indices.map { index in
      let status = try #require(Int(String(decoding: lines[2 * index + 1], as: UTF8.self)))
      return try PrometheusAPIResponse(status: status, body: Bytes(Array(lines[2 * index])))
    }
  }

  @discardableResult
  private func curl(_ arguments: String...) throws -> Data {
    let options = ["--silent", "--show-error", "--noproxy", "*", "--max-time", "60"]
    return try output(of: installed("/usr/bin/curl", by: "curl"), options + arguments)
  }

  private static func waitForAddress(_ log: FileHandle) throws -> String {
    var text = ""
    while true {
      var waiting = pollfd(fd: log.fileDescriptor, events: Int16(POLLIN), revents: 0)
      let more = poll(&waiting, 1, 60_000) == 1 ? log.availableData : Data()
      try #require(!more.isEmpty, "prometheus did not start: \(text)")
      text += String(decoding: more, as: UTF8.self)
      if text.contains("Server is ready"),
        let line = text.firstMatch(of: /"Listening on" address=(\S+)/)
      {
        return String(line.1)
      }
    }
  }

  /// Encodes the protobuf message `WriteRequest` as one literal of Snappy's block format.
  private static func writeRequest(_ all: [TimeSeries]) -> Bytes {
    func field(_ number: UInt8, _ parts: [Bytes]) -> Bytes {
      var buffer = ByteBuffer()
      buffer.write(number << 3 | 2)
      buffer.write(prefixed: Bytes(joining: parts))
      return buffer.take()
    }
    func encoded(_ sample: Sample) -> Bytes {
      var buffer = ByteBuffer()
      buffer.write(UInt8(1 << 3 | 1))
      buffer.write(littleEndian: sample.value.bitPattern)
      buffer.write(UInt8(2 << 3))
      buffer.write(varint: UInt64(sample.time))
      return field(2, [buffer.take()])
    }
    func encoded(_ label: Labels.Pair) -> Bytes {
      field(1, [field(1, [Bytes(label.name)]), field(2, [Bytes(label.value)])])
    }
    let series = all.map { field(1, $0.labels.pairs.map(encoded) + $0.samples.map(encoded)) }
    let message = Bytes(joining: series)
    var block = ByteBuffer()
    block.write(varint: UInt64(message.count))
    block.write(UInt8(63 << 2))
    block.write(littleEndian: UInt32(message.count - 1))
    block.write(message)
    return block.take()
  }
}
