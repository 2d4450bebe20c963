public import Base
import JSON
import KubeClientCore

/// An event of `/v2/events`.
public struct MarathonEvent: Sendable {
  public let type: String
  let fields: JSONValue

  init(_ type: String, _ fields: JSONValue) {
    self.type = type
    self.fields = fields
  }

  public init(reader address: String, isAttached: Bool) {
    self.init(
      isAttached ? "event_stream_attached" : "event_stream_detached",
      ["remoteAddress": .string(address)])
  }

  /// Encodes the event as a server-sent event (HTML Living Standard §9.2).
  public func encoded(at now: WallTime) -> Bytes {
    let data = fields.replacing(["eventType": .string(type), "timestamp": .marathonTimestamp(now)])
    return Bytes("event: \(type)\r\ndata: \(data.canonical.text())\r\n\r\n")
  }
}

/// Derives events by comparing two snapshots, so that events also cover changes made with kubectl.
extension MarathonJSONRenderer {
  func events(since old: MarathonJSONRenderer) -> [MarathonEvent] {
    let running = Dictionary(old.snapshot.history.running.map { ($0.number, $0) }) { $1 }
    let changed = snapshot.history.deployments.filter {
      running[$0.number] != nil || $0.number >= old.snapshot.history.nextNumber
    }
    return changed.filter { running[$0.number] == nil }.flatMap(\.firstEvents)
      + taskEvents(since: old)
      + changed.flatMap { $0.events(afterSteps: running[$0.number]?.stepsDone ?? 0) }
  }

  private func taskEvents(since old: MarathonJSONRenderer) -> [MarathonEvent] {
    var removed = Dictionary(old.snapshot.allTasks.map { ($0.pod.name, $0) }) { $1 }
    var events: [MarathonEvent] = []
    for task in snapshot.allTasks {
      let before = removed.removeValue(forKey: task.pod.name)
      let failure =
        task.state != .killing && task.failure?.time != before?.failure?.time ? task.failure : nil
      if let failure {
        events.append(statusUpdateEvent(of: task, to: "TASK_FAILED", failure.message))
      }
      if task.state != before?.state || failure != nil {
        events.append(statusUpdateEvent(of: task, to: task.state.rawValue))
      }
      if let isAlive = isHealthy(task), isAlive != before.flatMap(old.isHealthy) {
        let fields = identityFields(of: task).replacing([
          "instanceId": .string(task.id), "alive": .bool(isAlive),
        ])
        events.append(MarathonEvent("health_status_changed_event", fields))
      }
    }
    return events
      + removed.sorted { $0.key < $1.key }.map { statusUpdateEvent(of: $1, to: "TASK_KILLED") }
  }

  private func statusUpdateEvent(of task: AppTask, to state: String, _ message: String = "")
    -> MarathonEvent
  {
    let fields = identityFields(of: task).replacing(addressFields(of: task))
    return MarathonEvent(
      "status_update_event",
      fields.replacing(["taskStatus": .string(state), "message": .string(message)]))
  }
}

extension Deployment {
  fileprivate var firstEvents: [MarathonEvent] {
    let posts = apps.sorted { $0.key < $1.key }.compactMap(\.value).map { app in
      let fields: JSONValue = [
        "clientIp": .string(caller.address), "uri": .string(caller.path), "appDefinition": app.json,
      ]
      return MarathonEvent("api_post_event", fields)
    }
    let changes = Set(apps.keys.map(\.parent)).union(groups.keys).sorted().map {
      MarathonEvent(
        "group_change_success",
        ["groupId": .optionalString($0), "version": .marathonTimestamp(version)])
    }
    return posts + changes + stepEvent("deployment_info", at: 0)
  }

  fileprivate func events(afterSteps reported: Int) -> [MarathonEvent] {
    let progress = (min(reported, stepsDone)..<stepsDone).flatMap { index in
      let ends = steps[index].filter { $0.kind == .stop }.map {
        MarathonEvent("app_terminated_event", ["appId": .optionalString($0.app)])
      }
      return ends + stepEvent("deployment_step_success", at: index)
        + stepEvent("deployment_info", at: index + 1)
    }
    guard phase != .running else { return progress }
    let outcome = phase == .succeeded ? "deployment_success" : "deployment_failed"
    return progress + [MarathonEvent(outcome, ["id": .string(id), "plan": plan])]
  }

  private func stepEvent(_ type: String, at index: Int) -> [MarathonEvent] {
    index < steps.count
      ? [MarathonEvent(type, ["plan": plan, "currentStep": stepsJSON[index]])] : []
  }

  /// The deployment plan for events. Its `original` and `target` groups have no contents, which
  /// keeps events small. They cannot be omitted, because older clients fail without them.
  private var plan: JSONValue {
    [
      "id": .string(id), "version": .marathonTimestamp(version), "steps": .array(stepsJSON),
      "original": ["id": "/"], "target": ["id": "/", "version": .marathonTimestamp(version)],
    ]
  }
}
