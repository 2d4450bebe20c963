import Base
import JSON
import KubeClientCore
import Objects

/// The next status of one Rollout.
struct RolloutStatusUpdate {
  private let pair: RolloutAndDeployment
  private let blocker: String?
  private let now: WallTime
  private var progress: RolloutProgress?
  private var request: RolloutUserAction?

  init(
    of pair: RolloutAndDeployment, measurements: [String: GateMeasurement], blocker: String?,
    now: WallTime
  ) {
    self.pair = pair
    self.blocker = blocker
    self.now = now
    request = pair.rollout["status"]?["request"]?.string.flatMap(RolloutUserAction.init)
    guard let workload = pair.workload,
      var next = Self.storedOrNewProgress(pair.progress, in: workload)
    else {
      request = nil
      return
    }
    next.attempt?.record(measurements, at: now)
    next.updateProgress(workload, now: now)
    // Delay an undo request until the Deployment has the desired version's template, so that it is
    // clear which template to revert.
    if request != .undo || workload.target == next.desiredVersion,
      let pendingRequest = request.take()
    {
      next.apply(pendingRequest, in: workload, now: now)
      next.updateProgress(workload, now: now)
    }
    progress = next
  }

  /// Returns the stored progress, or new progress if the stable version no longer exists, for
  /// example after the add-on was disabled.
  private static func storedOrNewProgress(
    _ stored: RolloutProgress?, in workload: RolloutWorkloadState
  )
    -> RolloutProgress?
  {
    guard let target = workload.target else { return stored }
    guard var stored, let stable = workload[stored.stable],
      stable.replicas > 0 || target == stable.hash || target == stored.rolledBack
    else { return workload.mostAvailableVersion.map { RolloutProgress(stable: $0) } }
    stored.previous = stored.previous.flatMap { workload[$0]?.hash }
    return stored
  }

  /// The times at which the status may change without any other event.
  var deadlines: [WallTime] {
    guard let progress, let workload = pair.workload else { return [] }
    let times = progress.attempt?.deadlines(for: workload) ?? []
    return (times + [progress.standbyEnd].compactMap(\.self)).filter { $0 > now }
  }

  /// The writes that store the status and report a new message with an Event on the user's object.
  var writes: [APIWrite] {
    let (old, new, summary) = (pair.rollout["status"], status, summary)
    guard old != new else { return [] }
    let address = WatchedCollection.rollouts.objectReference(like: pair.rollout)
    let write = APIWrite.replaceStatus(address, new, observed: pair.rollout)
    guard old?["message"] != new["message"], progress != pair.progress || summary.phase == .degraded
    else { return [write] }
    let isRolledBack = summary.message == progress?.failure
    let event = APIWrite.createEvent(
      about: pair.isGenerated ? pair.deployment ?? .null : pair.rollout,
      reason: isRolledBack ? "RolloutAborted" : "Rollout" + summary.phase.rawValue,
      message: summary.message, isWarning: isRolledBack || summary.phase == .degraded, at: now)
    return [write, event]
  }

  private var summary: RolloutSummary {
    if let blocker { return RolloutSummary(.degraded, blocker) }
    return pair.workload.flatMap { progress?.summary(in: $0) }
      ?? RolloutSummary(.progressing, "waiting for the first ReplicaSet")
  }

  private var status: JSONValue {
    var status = JSONObject()
    status["phase"] = .string(summary.phase.rawValue)
    status["message"] = .string(summary.message)
    status["request"] = .optionalString(request?.rawValue)
    status["selector"] = .optionalString(
      AppsV1.Deployment(value: pair.deployment).spec.selector.map(Self.selectorString(of:)))
    for count in ["replicas", "updatedReplicas", "readyReplicas", "availableReplicas"] {
      status[count] = pair.deployment?["status"]?[count] ?? 0
    }
    // Advance the observed generations only once the ReplicaSets reflect the new template, because
    // until then the phase describes the previous template.
    let isCurrent = blocker != nil || pair.workload?.target != nil
    let generations = [
      ("observedGeneration", pair.rollout.generation),
      ("workloadObservedGeneration", pair.deployment?.generation ?? 0),
    ]
    for (field, generation) in generations {
      status[field] = isCurrent ? .integer(generation) : pair.rollout["status"]?[field]
    }
    return JSONValue.null.merging(.object(status)).merging(progress?.json ?? [:])
  }

  /// Formats a selector as autoscalers read it from the `scale` subresource.
  private static func selectorString(of selector: MetaV1.LabelSelector) -> String {
    let expressions = selector.matchExpressions.map { expression in
      let (key, values) = (expression.key, expression.values.joined(separator: ","))
      return switch expression.operator {
      case "In": "\(key) in (\(values))"
      case "NotIn": "\(key) notin (\(values))"
      case "DoesNotExist": "!" + key
      default: key
      }
    }
    return (selector.matchLabels.entries.map { "\($0.name)=\($0.value)" } + expressions).joined(
      separator: ",")
  }
}
