public import Base
import Objects
public import PodHistory
import Schemas

extension CommandReport {
  /// Returns a table with a row for each deleted pod.
  public static func listing(_ list: DeletedPodList, showsNamespaces: Bool, now: WallTime)
    -> CommandReport
  {
    let heading = [
      "NAMESPACE", "NAME", "END", "RESTARTS", "PEAK-CPU", "PEAK-MEMORY", "GONE", "NODE", "OWNER",
    ]
    let first = showsNamespaces ? 0 : 1
    let rows = list.pods.map { Array($0.row(now: now)[first...]) }
    return CommandReport(list, text: table(Array(heading[first...]), rows))
  }

  /// Returns the full record of each pod. The newest is last, so that it stays visible in a
  /// terminal.
  public static func describing(_ list: DeletedPodList, now: WallTime) -> CommandReport {
    let texts = list.pods.reversed().map { $0.description(now: now) }
    return CommandReport(list, text: texts.joined(separator: "\n\n"))
  }

  private init(_ list: DeletedPodList, text: String) {
    self.init(text: text, json: list.json)
    if list.isTruncated {
      notes.append("Showing only the newest \(list.pods.count); use --limit to show more.")
    }
    if !list.unreachableNodes.isEmpty {
      let nodes = list.unreachableNodes.joined(separator: ", ")
      notes.append("These nodes are not responding, so their pods are not shown: \(nodes).")
    }
  }

}

extension DeletedPod {
  fileprivate func row(now: WallTime) -> [String] {
    let restarts = containers.map { ($0.attempts.last?.number ?? 1) - 1 }.sum
    let peaks = containers.compactMap(\.peak)
    let peak = peaks.isEmpty ? nil : peaks.reduce(.zero, +)
    return [
      namespace, name, terminationReason, "\(restarts)", TopResource.cpu.text(peak?.cpu.milliValue),
      TopResource.memory.text(peak?.memoryBytes), span(from: deletedAt, to: now), node,
      owner.isEmpty ? "<none>" : workload,
    ]
  }

  /// The reason that the pod terminated: the cluster's reason if there is one, and otherwise that
  /// of the first container that failed.
  private var terminationReason: String {
    guard reason.isEmpty else { return reason }
    let lastAttempts = containers.compactMap(\.attempts.last).sorted {
      $0.finishedAt < $1.finishedAt
    }
    if let failed = lastAttempts.first(where: { $0.exitCode != 0 }) {
      return "\(failed.reason):\(failed.exitCode)"
    }
    return lastAttempts.count == containers.count ? lastAttempts.last?.reason ?? "" : "NeverStarted"
  }

  fileprivate func description(now: WallTime) -> String {
    let fields = [
      ["Namespace:", namespace], ["UID:", uid], ["Node:", node],
      ["Owner:", workload == owner ? owner : "\(owner) of \(workload)"],
      ["Labels:", labels.map { "\($0)=\($1)" }.sorted().joined(separator: ",")],
      ["Gone:", "\(deletedAt.rfc3339), \(span(from: deletedAt, to: now)) ago"],
      ["Reason:", reason], ["Message:", message],
    ]
    var parts = [CommandReport.table(["Name:", name], fields.filter { !$0[1].isEmpty })]
    parts += containers.map(\.description)
    if !events.isEmpty {
      let heading = ["TYPE", "REASON", "AGE", "COUNT", "MESSAGE"]
      let table = CommandReport.table(heading, events.map { $0.row(now: now) })
      parts.append("Events:\n" + indented(table, by: "  "))
    }
    return parts.joined(separator: "\n")
  }
}

extension DeletedPod.Container {
  fileprivate var description: String {
    var text = "Container \(name), image \(image)\n"
    if let peak {
      let cpu = TopResource.cpu.text(peak.cpu.milliValue)
      text += "  Peak: \(cpu) CPU, \(TopResource.memory.text(peak.memoryBytes)) memory\n"
    }
    if attempts.isEmpty { text += "  The container never started.\n" }
    for attempt in attempts {
      let length = span(from: attempt.startedAt, to: attempt.finishedAt)
      text += "  Attempt \(attempt.number): \(attempt.reason), exit code \(attempt.exitCode), "
      text += "at \(attempt.finishedAt.rfc3339) after \(length)\n"
      text += indented(attempt.message, by: "    Message: ")
      text += indented(attempt.log, by: "    | ")
    }
    return text
  }
}

extension DeletedPod.Event {
  fileprivate func row(now: WallTime) -> [String] {
    [
      isWarning ? "Warning" : "Normal", reason, span(from: lastSeen, to: now), "\(count)",
      message.split(whereSeparator: \.isNewline).joined(separator: " "),
    ]
  }
}

private func span(from start: WallTime, to end: WallTime) -> String {
  Age.text(seconds: max(0, end.milliseconds - start.milliseconds) / 1000)
}

private func indented(_ text: String, by prefix: String) -> String {
  var lines = text.split(omittingEmptySubsequences: false) { $0 == "\n" || $0 == "\r\n" }
  if lines.last?.isEmpty == true { lines.removeLast() }
  return lines.map { "\(prefix)\($0)\n" }.joined()
}
