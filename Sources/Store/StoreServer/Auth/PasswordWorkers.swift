import Base
import Cryptography
import EtcdAPI
import EventLoop
import Linux
import StoreServerCore

/// Hashes and verifies passwords on threads of their own, so that neither requests nor TLS
/// handshakes wait for them.
final class PasswordWorkers {
  enum JobResult: Sendable {
    case token(String)
    /// The request, now with the hashed password, to pass to the member.
    case request(ClientEvent)
    case rejected(EtcdStatus)
  }

  private struct QueuedJob {
    let job: PasswordJob
    /// Nil if the member issues no tokens.
    let issuer: StoreAuthTokens.Issuer?
    let isStillNeeded: () -> Bool
    let completion: (JobResult) -> Void
  }

  /// The queue limit, beyond which jobs are rejected. It is a minute of work for one thread at the
  /// default cost.
  private static let waitingMax = 1_024

  private let loop: EventLoop
  private let pool: WorkerPool
  private let cost: Int
  /// Leave one CPU free for the event loop.
  private let threadCount = min(8, max(1, Machine.processorCount - 1))
  private var runningCount = 0
  private var waiting = Deque<QueuedJob>()

  init(cost: Int, loop: EventLoop) throws(Errno) {
    self.cost = cost
    self.loop = loop
    pool = try WorkerPool(threads: threadCount)
  }

  /// Queues a job. It is dropped if `isStillNeeded` is false before or after the work.
  func add(
    _ job: PasswordJob, issuer: StoreAuthTokens.Issuer?, isStillNeeded: @escaping () -> Bool,
    completion: @escaping (JobResult) -> Void
  ) {
    guard waiting.count < Self.waitingMax else { return completion(.rejected(.tooManyRequests)) }
    waiting.append(
      QueuedJob(job: job, issuer: issuer, isStillNeeded: isStillNeeded, completion: completion))
    startWaitingJobs()
  }

  private func startWaitingJobs() {
    while runningCount < threadCount, let entry = waiting.popFirst() {
      guard entry.isStillNeeded() else { continue }
      runningCount += 1
      let (job, issuer, cost) = (entry.job, entry.issuer, cost)
      loop.runInBackground(to: pool) {
        PasswordWorkers.perform(job, cost: cost, issuer: issuer)
      } completion: { [self] outcome in
        runningCount -= 1
        if entry.isStillNeeded() { entry.completion(outcome) }
        startWaitingJobs()
      }
    }
  }

  private static func perform(_ job: PasswordJob, cost: Int, issuer: StoreAuthTokens.Issuer?)
    -> JobResult
  {
    guard case .verify(let user, let hash, let revision) = job.operation else {
      guard job.password.count <= Bcrypt.passwordBytesMax,
        let request = job.requestWithPasswordHash(with: Bcrypt.hash(job.password, cost: cost))
      else {
        return .rejected(EtcdStatus(code: 2, text: "bcrypt: password length exceeds 72 bytes"))
      }
      return .request(request)
    }
    guard let issuer else { return .rejected(.authenticationFailed) }
    // An unknown user takes as long as a wrong password, so timing does not reveal users.
    if hash.isEmpty { _ = Bcrypt.hash(job.password, cost: cost) }
    guard Bcrypt.matches(job.password, hash: hash) else { return .rejected(.authenticationFailed) }
    guard let token = issuer.token(for: user, revision: revision, at: Machine.wallTime()) else {
      return .rejected(
        EtcdStatus(code: 2, text: "auth: token signing attempted with verify-only key"))
    }
    return .token(token)
  }
}
