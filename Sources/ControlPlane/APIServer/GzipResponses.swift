import APIServerCore
import Base
import Deflate
import EventLoop
import HTTP

/// Carries the core's answers to the desk, and has workers compress the large ones on the way.
///
///     gathering -> compressing, slice by slice -> sent
///         `------> sent as it is, where it ends below the threshold
///
/// A list is held back while the workers or its client lag behind. Watches are never compressed.
/// On the loop's thread only.
final class GzipResponses {
  private let desk: RequestDesk
  private let workers: WorkerPool
  private let loop: EventLoop
  private let tellCore: (APICore.Event) -> Void
  private var answers: [RequestID: Answer] = [:]
  private var onIdle: (() -> Void)?

  private final class Answer {
    /// Nil once it is sent.
    var head: (status: StatusCode, fields: HeaderFields)?
    var backlog = Bytes()
    /// Nil while a worker has it.
    var deflater: Deflater? = Deflater(.gzip)
    var isWhole = false
    var isClientBehind = false
    var isCoreHeldBack = false

    init(_ status: StatusCode, _ fields: HeaderFields) {
      head = (status, fields)
    }
  }

  private enum Bounds {
    /// kube-apiserver compresses what is longer.
    static let plainBytes = 128 << 10
    /// A few milliseconds of work, for TLS handshakes wait for the same workers.
    static let sliceBytes = 256 << 10
  }

  init(
    desk: RequestDesk, workers: WorkerPool, loop: EventLoop,
    tellCore: @escaping (APICore.Event) -> Void
  ) {
    self.desk = desk
    self.workers = workers
    self.loop = loop
    self.tellCore = tellCore
  }

  /// Runs `body` as soon as no answer is on its way through here.
  func whenIdle(_ body: @escaping () -> Void) {
    if answers.isEmpty { body() } else { onIdle = body }
  }

  // MARK: - From the core

  func respond(_ id: RequestID, _ response: APIResponse) {
    guard response.body.count > Bounds.plainBytes, desk.wantsGzip(id) else {
      return desk.respond(id, response)
    }
    answers[id] = Answer(response.status, response.fields)
    body(id, response.body, isLast: true)
  }

  func head(_ id: RequestID, _ status: StatusCode, _ fields: HeaderFields) {
    guard desk.wantsGzip(id), !desk.isWatch(id) else { return desk.head(id, status, fields) }
    answers[id] = Answer(status, fields)
  }

  func body(_ id: RequestID, _ bytes: Bytes, isLast: Bool) {
    guard let answer = answers[id] else { return desk.body(id, bytes, isLast: isLast) }
    answer.backlog = answer.backlog.isEmpty ? bytes : Bytes(joining: [answer.backlog, bytes])
    answer.isWhole = isLast
    guard var head = answer.head else { return advance(id, answer) }
    if answer.backlog.count > Bounds.plainBytes {
      answer.head = nil
      head.fields.append("content-encoding", "gzip")
      head.fields.append("vary", "Accept-Encoding")
      desk.head(id, head.status, head.fields)
      advance(id, answer)
    } else if isLast {
      desk.respond(id, APIResponse(head.status, head.fields, body: answer.backlog))
      forget(id)
    }
  }

  func abort(_ id: RequestID) {
    desk.abort(id)
    forget(id)
  }

  // MARK: - From the desk

  /// Returns true where the event has been dealt with, and the core is not to get it.
  func take(_ event: APICore.Event) -> Bool {
    switch event {
    case .closed(let id):
      forget(id)
      return false
    case .congested(let id): return noteClient(of: id, isBehind: true)
    case .writable(let id): return noteClient(of: id, isBehind: false)
    case .start, .request, .store, .answered, .relayed, .turnedAway, .made, .tick, .stop:
      return false
    }
  }

  private func noteClient(of id: RequestID, isBehind: Bool) -> Bool {
    guard let answer = answers[id] else { return false }
    answer.isClientBehind = isBehind
    paceCore(id, answer)
    return true
  }

  // MARK: - Compressing

  private func advance(_ id: RequestID, _ answer: Answer) {
    defer { paceCore(id, answer) }
    guard let deflater = answer.deflater, answer.isWhole || !answer.backlog.isEmpty else { return }
    answer.deflater = nil
    let slice = answer.backlog.prefix(Bounds.sliceBytes)
    answer.backlog = answer.backlog.dropFirst(slice.count)
    let isLast = answer.isWhole && answer.backlog.isEmpty
    loop.offload(to: workers) { () -> (Bytes, Deflater) in
      var deflater = deflater
      let compressed = deflater.deflate(slice, isLast: isLast)
      return (compressed, deflater)
    } completion: { [self] compressed, deflater in
      guard answers[id] === answer else { return }
      answer.deflater = deflater
      desk.body(id, compressed, isLast: isLast)
      if isLast { forget(id) } else { advance(id, answer) }
    }
  }

  private func paceCore(_ id: RequestID, _ answer: Answer) {
    let mustWait =
      !answer.isWhole && (answer.isClientBehind || answer.backlog.count >= Bounds.sliceBytes)
    // Each `congested` is a sign of progress too, which renews the core's patience.
    if mustWait {
      tellCore(.congested(id))
    } else if answer.isCoreHeldBack {
      tellCore(.writable(id))
    }
    answer.isCoreHeldBack = mustWait
  }

  private func forget(_ id: RequestID) {
    answers[id] = nil
    if answers.isEmpty { onIdle.take()?() }
  }
}
