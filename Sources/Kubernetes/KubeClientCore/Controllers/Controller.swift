public import Base

/// The decisions of an add-on that reconciles objects through the API. `APIController` runs it.
///
/// A decision must follow from the objects alone, since any plan may be dropped or cut short. The
/// controller's own state is for answers and other things that a restart may lose.
public protocol Controller {
  /// Nothing is decided until all of these have been listed.
  var collections: [FollowedCollection] { get }

  /// This is called after objects have changed, an answer has come, or the step's time is reached.
  mutating func decide(_ cache: ObjectCache, now: WallTime) -> ControllerStep

  /// Takes the body that answers a question. A status other than 2xx is a failure.
  mutating func take(_ answer: Result<Bytes, APIFailure>, to question: APIQuery, now: WallTime)

  /// Learns how the subject's plan has ended. The failure is nil if all its writes were made.
  mutating func planEnded(for subject: String, failure: APIFailure?)
}

extension Controller {
  public func take(_ answer: Result<Bytes, APIFailure>, to question: APIQuery, now: WallTime) {}

  public func planEnded(for subject: String, failure: APIFailure?) {}
}

/// Everything that one decision of a `Controller` calls for.
public struct ControllerStep: Equatable, Sendable {
  /// A plan is the writes for one subject, such as an object's path. They are made in order, up to
  /// the first that fails. The plans of different subjects run side by side.
  public var plans: [String: [APIWrite]] = [:]
  /// A question is not asked again while its answer is outstanding.
  public var questions: [APIQuery] = []
  /// The next decision is made at this time at the latest.
  public private(set) var wakeTime: WallTime?

  public init() {}

  public mutating func wake(at time: WallTime) { wakeTime = min(time, wakeTime ?? time) }
}

/// A GET of something that cannot be watched, such as a log or the result of a query.
public struct APIQuery: Hashable, Sendable {
  /// The controller recognizes the answer by this.
  public let key: String
  public let path: String
  public let timeout: Duration

  public init(key: String, path: String, timeout: Duration = .seconds(5)) {
    self.key = key
    self.path = path
    self.timeout = timeout
  }
}
