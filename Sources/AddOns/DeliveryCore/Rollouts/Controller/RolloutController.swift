public import Base
import JSON
public import KubeClientCore

/// Takes Rollouts and annotated Deployments through their strategies.
///
///     a Rollout's status --> weights on its Services --> sizes of its Deployment's ReplicaSets
///
/// Each is written only when the one before it is stored. So a version has the weight 0 before it
/// gets its first pod, and again before it loses its last.
public struct RolloutController: Controller {
  public let collections = FollowedCollection.ofRollouts
  private var replies = Replies()

  public init() {}

  public mutating func decide(_ cache: ObjectCache, now: WallTime) -> ControllerStep {
    let pairs = RolloutPair.all(in: cache)
    let weights = ServiceWeights(for: pairs, in: cache)
    var step = ControllerStep()
    step.plans = weights.plans
    for deployment in cache.objects(of: .deployments) {
      step.plans["pairing of \(deployment.uid)"] = RolloutPair.pairing(of: deployment, in: cache)
    }
    for pair in pairs {
      let checks = GateChecks(for: pair, in: cache, replies: replies, now: now)
      plan(pair, checks, weights, now: now, into: &step)
    }
    step.plans = step.plans.filter { !$0.value.isEmpty }
    replies.keep(for: step)
    step.questions.removeAll { replies.answers[$0] != nil }
    return step
  }

  private func plan(
    _ pair: RolloutPair, _ checks: GateChecks, _ weights: ServiceWeights, now: WallTime,
    into step: inout ControllerStep
  ) {
    let (uid, path) = (pair.rollout.uid, "\(pair.rollout.namespace)/\(pair.rollout.name)")
    // With the generation in its subject, a mended spec inherits neither a refusal nor a pause.
    let (spec, steering) = ("spec \(pair.rollout.generation) of \(path)", "steering of \(path)")
    let services = weights.awaited[uid] ?? []
    step.plans[spec] = pair.deploymentUpdate
    if services.isEmpty, weights.obstacles[uid] == nil { step.plans[steering] = pair.steering }
    step.plans.merge(checks.plans, uniquingKeysWith: +)
    step.questions += checks.questions

    let refusal = ([spec, steering] + services).compactMap { replies.refusals[$0] }.first
    let update = StatusUpdate(
      of: pair, measurements: checks.measurements,
      obstacle: pair.obstacle ?? weights.obstacles[uid] ?? refusal, now: now)
    step.plans["status of \(path)"] = update.writes
    for time in update.deadlines { step.wake(at: time) }
  }

  public mutating func take(
    _ answer: Result<Bytes, APIFailure>, to question: APIQuery, now: WallTime
  ) {
    replies.answers[question] = answer
  }

  public mutating func planEnded(for subject: String, failure: APIFailure?) {
    // The API answers 500 to an apply with a misspelled field. Other failures pass by themselves.
    let isMisspelled = failure?.description.contains("failed to create typed patch") == true
    let isRefusal = isMisspelled || [400, 403, 422].contains(failure?.status)
    replies.refusals[subject] = isRefusal ? failure?.description : nil
  }

  /// Returns the writes that undo all that the controller has done to the user's objects. A
  /// rollout under way then ends as a rolling update, unless it was being taken back.
  public static func withdrawal(from cache: ObjectCache) -> [APIWrite] {
    var writes = RolloutPair.all(in: cache).flatMap(\.templateReturn)
    writes += cache.objects(of: .deployments).flatMap { RolloutPair.parting(of: $0, in: cache) }
    writes += cache.objects(of: .gateJobs).compactMap(ObjectAddress.init).map(APIWrite.delete)
    let weights = ServiceWeights(for: [], in: cache)
    return writes + weights.plans.sorted { $0.key < $1.key }.flatMap(\.value)
  }
}

/// The API's replies that no object shows. After a restart they are asked for again.
struct Replies {
  var answers: [APIQuery: Result<Bytes, APIFailure>] = [:]
  /// The reason why a plan was refused, by its subject.
  var refusals: [String: String] = [:]

  /// Forgets the replies to whatever the step no longer asks for.
  mutating func keep(for step: ControllerStep) {
    answers = answers.filter { step.questions.contains($0.key) }
    refusals = refusals.filter { step.plans[$0.key] != nil }
  }
}
