public import Base
import Objects
public import PodHistory
import Schemas

extension CommandOutput {
  public static func listReport(_ list: DeletedPodList, showsNamespaces: Bool, now: WallTime)
    -> CommandOutput
  {
    let heading = [
      "NAMESPACE", "NAME", "END", "RESTARTS", "PEAK-CPU", "PEAK-MEMORY", "GONE", "NODE", "OWNER",
    ]
    let first = showsNamespaces ? 0 : 1
    let rows = list.pods.map { Array($0.tableRow(now: now)[first...]) }
    return CommandOutput(list, text: formatTable(Array(heading[first...]), rows))
  }

  /// Returns the full record of each pod. The newest is last, so that it stays visible in a
  /// terminal.
  public static func detailReport(_ list: DeletedPodList, now: WallTime) -> CommandOutput {
    let texts = list.pods.reversed().map { $0.description(now: now) }
    return CommandOutput(list, text: texts.joined(separator: "\n\n"))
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
  fileprivate func tableRow(now: WallTime) -> [String] {
    let restarts = containers.map { ($0.attempts.last?.number ?? 1) - 1 }.sum
    let peaks = containers.compactMap(\.peak)
    let peak = peaks.isEmpty ? nil : peaks.reduce(.zero, +)
    return [
      namespace, name, terminationReason, "\(restarts)",
      TopResource.cpu.formatAmount(peak?.cpu.milliValue),
      TopResource.memory.formatAmount(peak?.memoryBytes), durationText(from: deletedAt, to: now),
      node, owner.isEmpty ? "<none>" : workload,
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
      ["Gone:", "\(deletedAt.rfc3339), \(durationText(from: deletedAt, to: now)) ago"],
      ["Reason:", reason], ["Message:", message],
    ]
    var parts = [CommandOutput.formatTable(["Name:", name], fields.filter { !$0[1].isEmpty })]
    parts += containers.map(\.description)
    if !events.isEmpty {
      let heading = ["TYPE", "REASON", "AGE", "COUNT", "MESSAGE"]
      let table = CommandOutput.formatTable(heading, events.map { $0.tableRow(now: now) })
      parts.append("Events:\n" + indented(table, by: "  "))
    }
    return parts.joined(separator: "\n")
  }
}

extension DeletedPod.Container {
  fileprivate var description: String {
    var text = "Container \(name), image \(image)\n"
    if let peak {
      let cpu = TopResource.cpu.formatAmount(peak.cpu.milliValue)
      text += "  Peak: \(cpu) CPU, \(TopResource.memory.formatAmount(peak.memoryBytes)) memory\n"
    }
    if attempts.isEmpty { text += "  The container never started.\n" }
    for attempt in attempts {
      let length = durationText(from: attempt.startedAt, to: attempt.finishedAt)
      text += "  Attempt \(attempt.number): \(attempt.reason), exit code \(attempt.exitCode), "
      text += "at \(attempt.finishedAt.rfc3339) after \(length)\n"
      text += indented(attempt.message, by: "    Message: ")
      text += indented(attempt.log, by: "    | ")
    }
    return text
  }
}

extension DeletedPod.Event {
  fileprivate func tableRow(now: WallTime) -> [String] {
    [
      isWarning ? "Warning" : "Normal", reason, durationText(from: lastSeen, to: now), "\(count)",
      message.split(whereSeparator: \.isNewline).joined(separator: " "),
    ]
  }
}

private func durationText(from start: WallTime, to end: WallTime) -> String {
  AgeFormatter.text(seconds: max(0, end.milliseconds - start.milliseconds) / 1000)
}

private func indented(_ text: String, by prefix: String) -> String {
  var lines = text.split(omittingEmptySubsequences: false) { $0 == "\n" || $0 == "\r\n" }
  if lines.last?.isEmpty == true { lines.removeLast() }
  return lines.map { "\(prefix)\($0)\n" }.joined()
}
