public import Base
public import JSON
public import PromQL

/// Decides when rules are evaluated, and where their alerts are sent.
///
///     PrometheusRules --> groups --evaluate--> samples --> append
///                                      '--> alerts --> outboxes --> post
///     AlertmanagerConfigs --> routes ---------------------^
///     Silences -------------------------------------------^
///
/// Alerts and unsent messages are saved after each change, so a restart resumes from that state. A
/// notification does not wait for the file, because the alert may be about a hanging disk.
public struct Ruler: Core {
  public enum Event: CoreEvent {
    case tick
    case rules([JSONValue])
    case configurations([JSONValue])
    /// All Silences. No notification is queued before the first such event.
    case silences([JSONValue])
    case evaluated(GroupEvaluation.Outcome)
    case posted(to: ReceiverIntegration, ReceiverIntegration.DeliveryResult)
    case saved
  }

  public enum Effect {
    /// Evaluate a rule group. The caller must respond with the event `evaluated`.
    case evaluate(GroupEvaluation)
    case append([(labels: Labels, sample: Sample)])
    /// Send this notification body. The caller must respond with the event `posted`.
    case post(String, to: ReceiverIntegration)
    /// Save the alerts to disk. The caller must respond with `saved`, even after a failure.
    case save(SavedAlerts)
    case warn(AlertingWarning)
    case wake(at: Instant)
  }

  private(set) var groups: [String: ScheduledRuleGroup] = [:]
  private let externalURL: String
  private(set) var notifier: Notifier
  private var silenceIndex = SilenceIndex()
  private var hasListedSilences = false
  /// The time at which a delayed group is due, or a silence starts or ends.
  private var routingDue: Int64?
  private var ruleObjects = ParsedObjectCache<[RuleGroup]>()
  private var configurations = ParsedObjectCache<AlertRoutingConfig>()
  /// The alerts that were loaded from disk. They are held here until the rules have been listed.
  private var restored: SavedAlerts?
  private var needsRouting = false
  private var needsSaving = false
  private var isSaving = false

  /// `externalURL` is the base of the links in notifications, without a trailing slash.
  public init(externalURL: String, restoring saved: SavedAlerts = SavedAlerts()) {
    self.externalURL = externalURL
    restored = saved
    notifier = Notifier(outboxes: saved.outboxes, externalURL: externalURL)
  }

  public var problems: [OperationalProblem] { notifier.problems }

  /// The path of all Silences in the Kubernetes API.
  public static let silencesPath = Silence.collectionPath(in: nil)

  /// Returns the paths of the Silences that expired long enough ago to be deleted.
  public func obsoleteSilencePaths(now: Int64) -> [String] {
    silenceIndex.obsoleteSilences(now: now).map(\.path)
  }

  public mutating func step(
    _ events: [Event], at moment: ClockReading, into effects: inout [Effect]
  ) {
    let now = moment.wall.milliseconds
    for event in events { handle(event, now: now, into: &effects) }
    // Wait until the rules have been listed. Otherwise every restored alert would appear to have
    // resolved.
    guard restored == nil else { return }
    for key in groups.keys.sorted() {
      if let evaluation = groups[key]?.startEvaluation(now: now, externalURL: externalURL) {
        effects.append(.evaluate(evaluation))
      }
    }
    if hasListedSilences, needsRouting || now >= routingDue ?? .max { routeFiringAlerts(now: now) }
    if needsSaving, !isSaving {
      (needsSaving, isSaving) = (false, true)
      effects.append(
        .save(SavedAlerts(groups: groups.mapValues(\.state), outboxes: notifier.outboxes)))
    }
    effects += notifier.beginSendingDueMessages(now: now)
    if let due = (groups.values.map(\.due) + [notifier.due, routingDue]).compactMap({ $0 }).min() {
      // The wall clock may be changed in the meantime, so it is checked every minute.
      effects.append(.wake(at: moment.instant + .milliseconds(min(due - now, 60_000))))
    }
  }

  private mutating func handle(_ event: Event, now: Int64, into effects: inout [Effect]) {
    switch event {
    case .tick: break
    case .saved: isSaving = false
    case .rules(let objects): replaceRules(objects, now: now, into: &effects)
    case .evaluated(let outcome): finishEvaluation(outcome, now: now, into: &effects)
    case .configurations(let objects):
      let warnings = configurations.update(objects, by: AlertRoutingConfig.init).warnings
      effects += warnings.map(Effect.warn)
      notifier.configure(configurations.values)
      (needsRouting, needsSaving) = (true, true)
    case .silences(let objects):
      effects += silenceIndex.update(objects, now: now).map(Effect.warn)
      (hasListedSilences, needsRouting) = (true, true)
    case .posted(let webhook, let result):
      if let warning = notifier.handleDeliveryResult(webhook, result, now: now) {
        effects.append(.warn(warning))
      }
      needsSaving = true
    }
  }

  private mutating func replaceRules(
    _ objects: [JSONValue], now: Int64, into effects: inout [Effect]
  ) {
    let (changed, warnings) = ruleObjects.update(objects, by: RuleGroup.parseGroups)
    effects += warnings.map(Effect.warn)
    for group in changed.joined() {
      let state = restored?.state(of: group, now: now) ?? RuleGroupState()
      groups[group.key, default: ScheduledRuleGroup(group, state: state, now: now)].replace(
        by: group, now: now)
    }
    let keys = Set(ruleObjects.values.joined().map(\.key))
    for (key, removed) in groups.sortedByKey where !keys.contains(key) {
      let marker = Sample(time: now, value: Sample.staleMarker)
      effects.append(
        .append(removed.state.rules.valuesByKey.flatMap(\.series).map { ($0, marker) }))
      groups[key] = nil
    }
    (restored, needsRouting, needsSaving) = (nil, true, true)
  }

  private mutating func finishEvaluation(
    _ outcome: GroupEvaluation.Outcome, now: Int64, into effects: inout [Effect]
  ) {
    guard var group = groups[outcome.groupKey] else { return }
    let (before, after) = (group.state.alerts, outcome.state.alerts)
    // Even without a change, a repeat may be due, or a full message queue may have space again.
    needsRouting = true
    // Save only if the set of alerts or their firing state has changed. Values and annotations may
    // change at each evaluation, and do not justify a write.
    if !before.elementsEqual(after, by: { $0.labels == $1.labels && $0.isFiring == $1.isFiring }) {
      needsSaving = true
    }
    effects.append(.append(outcome.samples))
    let warnings = group.finishEvaluation(with: outcome.state, now: now)
    effects += warnings.prefix(AlertingWarning.countMax).map(Effect.warn)
    groups[outcome.groupKey] = group
  }

  private mutating func routeFiringAlerts(now: Int64) {
    let firing = firingAlerts(now: now)
    if notifier.queueNotifications(firing: firing, now: now) { needsSaving = true }
    routingDue = [notifier.delayedUntil, silenceIndex.nextChange(after: now)].compactMap(\.self)
      .min()
    needsRouting = false
  }

  func firingAlerts(now: Int64) -> [FiringAlert] {
    groups.valuesByKey.flatMap { scheduled in
      scheduled.state.alerts.filter(\.isFiring).map {
        firingAlert($0, from: scheduled.group.origin, now: now)
      }
    }
  }

  func firingAlert(_ alert: Alert, from rule: SourceObjectReference, now: Int64) -> FiringAlert {
    let silences = silenceIndex.silences(of: alert.labels, from: rule, now: now)
    return FiringAlert(alert: alert, rule: rule, silences: silences)
  }
}
