import Base
import Cryptography
import EventLoop
import Linux
import NetworkModel
import NodeNetworkCore

/// Checks basic auth passwords for haproxy's Lua script, on a separate thread. Each connection
/// sends one line, in which RECORD is the name of an `IngressRecord`:
///
///     RECORD HASH HEX-PASSWORD    the response is `match`, `mismatch` or `busy`
///     RECORD                      reports that matching its path patterns is too expensive
final class PasswordCheckServer {
  private let loop: EventLoop
  private let path: String
  private let onOverload: (String, IngressProblem) -> Void
  private var listener: TCPListener?
  private var worker: WorkerPool?
  private var queue = PasswordCheckQueue<TCPConnection>()

  /// `onOverload` receives the name of an `IngressRecord` whose requests were refused, and why.
  init(at path: String, loop: EventLoop, onOverload: @escaping (String, IngressProblem) -> Void) {
    (self.path, self.loop, self.onOverload) = (path, loop, onOverload)
  }

  /// Starts listening, unless the server is already listening or haproxy's directory does not
  /// exist.
  func listen() throws(Errno) {
    if listener != nil, Files.exists(path) { return }
    close()
    guard Files.exists(Files.directory(of: path)) else { return }
    if worker == nil { worker = try WorkerPool(threads: 1) }
    listener = try TCPListener(Socket.listen(atPath: path), at: .anyV4, loop: loop) {
      [weak self, loop] socket, peer in
      let reader = LineReader { self?.handleRequestLine($0, from: $1) }
      // Ignore errors, because haproxy's Lua script retries a request whose connection fails.
      _ = try? TCPConnection(socket, peer: peer, loop: loop, delegate: reader)
    }
    // The socket can be world-writable, because only root and haproxy, which is chrooted to the
    // socket's directory, can reach it.
    try Files.setMode(path, 0o666)
  }

  func close() { listener.take()?.close() }

  private func handleRequestLine(_ line: String, from connection: TCPConnection) {
    let fields = line.split(byte: " ", omittingEmptySubsequences: false).map(String.init)
    if fields.count == 1 {
      onOverload(fields[0], .patternOverload)
      return respond("ok", to: connection)
    }
    guard fields.count == 3, let hash = PasswordHash(fields[1]),
      let password = Hex.decode(fields[2])
    else { return respond("invalid", to: connection) }
    let namespace = IngressRecord.namespace(ofName: fields[0])
    guard queue.add(.init(namespace: namespace, hash: hash, password: password), for: connection)
    else {
      onOverload(fields[0], .passwordOverload)
      return respond("busy", to: connection)
    }
    startNextCheck()
  }

  private func startNextCheck() {
    guard let worker, let check = queue.startNext() else { return }
    loop.runInBackground(to: worker) {
      UnixCrypt.matches(check.password, hash: check.hash.text)
    } completion: { [self] (isMatch: Bool) in
      for client in queue.finishRunningCheck() {
        respond(isMatch ? "match" : "mismatch", to: client)
      }
      startNextCheck()
    }
  }

  private func respond(_ line: String, to connection: TCPConnection) {
    connection.write(Bytes(line + "\n"))
    connection.close()
  }
}

/// Reads the first line of a connection.
private final class LineReader: TCPConnectionDelegate {
  private var input: [UInt8] = []
  private var onLine: ((String, TCPConnection) -> Void)?

  private static let bytesMax = 4096

  init(onLine: @escaping (String, TCPConnection) -> Void) { self.onLine = onLine }

  func received(_ bytes: Bytes, on connection: TCPConnection) {
    input += bytes.array
    guard input.count <= Self.bytesMax else { return connection.abort() }
    guard let end = input.firstIndex(of: UInt8(ascii: "\n")) else { return }
    onLine.take()?(String(decoding: input[..<end], as: UTF8.self), connection)
  }

  func peerClosed(_ connection: TCPConnection) { connection.close() }
  func closed(_ connection: TCPConnection, because reason: TCPCloseReason) {}
}
