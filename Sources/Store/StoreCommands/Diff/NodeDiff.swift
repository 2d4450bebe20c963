import Base
import EtcdAPI
import JSON

/// The comparison of a node's desired keys with its reports. `keelson help keys` lists the keys.
struct NodeDiff {
  private let name: String
  /// The node's entries, by the key suffix after `/nodes/<node>/`.
  private let entries: [Bytes: KeyValue]

  init(node: Bytes, entries: [Bytes: KeyValue]) {
    name = node.text
    self.entries = entries
  }

  /// One row for the heartbeat, then the pods, volumes, Ingresses and any other desired keys.
  var rows: [DiffRow] {
    guard !entries.isEmpty else { return [] }
    let hasHeartbeat = entries["heartbeat"] != nil
    let heartbeat = DiffRow(
      kind: .node, id: "", name: name, desired: "heartbeat",
      actual: hasHeartbeat ? "heartbeat" : nil, difference: hasHeartbeat ? "" : "no heartbeat")
    var rows =
      desiredAndActualPairs("pods/").map(Self.makePodRow)
      + desiredAndActualPairs("volumes/").map(Self.makeVolumeRow) + ingresses + otherKeys
    for index in rows.indices where rows[index].actual != nil {
      // Ingress reports come from the proxy, so its own leased key shows whether they are stale.
      // Other reports depend on the node's heartbeat.
      rows[index].isStale =
        rows[index].kind == .ingress ? entries["actual/proxy"] == nil : !hasHeartbeat
    }
    rows.insert(heartbeat, at: 0)
    for index in rows.indices { rows[index].node = name }
    return rows
  }

  private struct JSONDocument {
    let modRevision: Int64
    /// Nil if the value is not JSON.
    let json: JSONValue?

    init(_ kv: KeyValue) {
      modRevision = kv.modRevision
      json = try? JSONValue(parsing: kv.value)
    }

    subscript(name: String) -> JSONValue? { json?[name] }
  }

  private typealias Pair = (id: Bytes, desired: JSONDocument?, actual: JSONDocument?)

  private func ids(under prefix: String) -> [Bytes] {
    let prefix = Bytes(prefix)
    return entries.keys.filter { $0.hasPrefix(prefix) }.map { $0.dropFirst(prefix.count) }
  }

  private func entry(_ prefix: String, _ id: Bytes) -> KeyValue? {
    entries[Bytes(joining: [Bytes(prefix), id])]
  }

  private func desiredAndActualPairs(_ directory: String) -> [Pair] {
    let (desired, actual) = ("desired/" + directory, "actual/" + directory)
    return Set(ids(under: desired) + ids(under: actual)).sorted().map {
      ($0, entry(desired, $0).map(JSONDocument.init), entry(actual, $0).map(JSONDocument.init))
    }
  }

  /// Returns the row for a desired value and its report, with the checks that are common to all
  /// kinds. `observedRevision` is the revision of the desired value that the report refers to.
  private static func makeRow(_ kind: DiffRow.Kind, _ pair: Pair, observedRevision: Int64?)
    -> DiffRow
  {
    var row = DiffRow(kind: kind, id: pair.id, name: pair.id.text)
    row.details["desired"] = pair.desired?.json ?? .null
    row.details["actual"] = pair.actual?.json ?? .null
    switch (pair.desired, pair.actual) {
    case (nil, _): row.difference = "not wanted"
    case (_, nil): row.difference = "not reported"
    case (let desired?, let actual?):
      if desired.json == nil || actual.json == nil {
        row.difference = "unreadable"
      } else if let observedRevision, observedRevision < desired.modRevision {
        row.difference = "newer wish not taken up"
      }
    }
    return row
  }

  private static func summary(_ document: JSONDocument?, _ describe: (JSONValue) -> String)
    -> String?
  {
    document.map { $0.json.map(describe) ?? "not JSON" }
  }

  // MARK: - Pods

  private static func makePodRow(_ pair: Pair) -> DiffRow {
    let observedRevision = pair.actual?["desiredRevision"]?.int64
    var row = makeRow(.pod, pair, observedRevision: observedRevision.flatMap { $0 > 0 ? $0 : nil })
    row.name = podName(pair.desired) ?? podName(pair.actual) ?? ""
    row.desired = summary(pair.desired, desiredPodAction)
    row.actual = summary(pair.actual, podStatus)
    if pair.desired == nil, pair.actual?["staticPod"] != nil {
      (row.desired, row.difference) = ("run (static pod)", "")
    }
    guard row.difference.isEmpty else { return row }
    if row.desired == "stop" {
      row.difference = "stopping"
    } else if !["Running", "Succeeded"].contains(pair.actual?["status"]?["phase"]?.string) {
      row.difference = "not running"
    }
    return row
  }

  private static func podName(_ pod: JSONDocument?) -> String? {
    guard let name = pod?["metadata"]?["name"]?.string else { return nil }
    return pod?["metadata"]?["namespace"]?.string.map { "\($0)/\(name)" } ?? name
  }

  private static func desiredPodAction(_ pod: JSONValue) -> String {
    if pod["metadata"]?["deletionTimestamp"]?.string != nil { return "stop" }
    let containers = pod["spec"]?["containers"]?.array?.compactMap { $0["name"]?.string }
    return "run" + (containers.map { " " + $0.joined(separator: ", ") } ?? "")
  }

  private static func podStatus(_ report: JSONValue) -> String {
    let status = report["status"]
    let restarts = (status?["containerStatuses"]?.array ?? [])
      .compactMap { $0["restartCount"]?.int64 }.reduce(0, &+)
    return (status?["phase"]?.string ?? "no phase")
      + (status?["reason"]?.string.map { " (\($0))" } ?? "")
      + (restarts > 0 ? ", \(restarts) restarts" : "")
  }

  // MARK: - Volumes, Ingresses and other keys

  private static func makeVolumeRow(_ pair: Pair) -> DiffRow {
    var row = makeRow(.volume, pair, observedRevision: pair.actual?["revision"]?.int64)
    row.desired = summary(pair.desired) {
      ($0["action"]?.string ?? "no action") + ($0["bytes"]?.int64.map { " \($0) bytes" } ?? "")
    }
    row.actual = summary(pair.actual) {
      let reason = $0["state"] == "failed" ? $0["reason"]?.string : nil
      return ($0["state"]?.string ?? "no state") + (reason.map { " (\($0))" } ?? "")
    }
    let expected = pair.desired?["action"] == "delete" ? "deleted" : "ready"
    if row.difference.isEmpty, pair.actual?["state"]?.string != expected {
      row.difference = "not \(expected)"
    }
    return row
  }

  /// A node writes one report for all of its Ingresses.
  private var ingresses: [DiffRow] {
    let report = entries["actual/ingress"].map(JSONDocument.init)
    return ids(under: "desired/ingress/").sorted().map { id in
      let desired = entry("desired/ingress/", id).map(JSONDocument.init)
      var row = Self.makeRow(
        .ingress, (id, desired, report), observedRevision: report?["revision"]?.int64)
      let faults = (report?["faults"]?[id.text]?.array ?? []).compactMap { $0[0]?.string }
      let failure = report?["failure"]?.string
      row.desired = Self.summary(desired) { "serve \($0["routes"]?.array?.count ?? 0) routes" }
      row.actual = Self.summary(report) { _ in
        failure.map { "failed (\($0))" }
          ?? (faults.isEmpty ? "served" : faults.joined(separator: ", "))
      }
      if row.difference.isEmpty, failure != nil || !faults.isEmpty {
        row.difference = failure == nil ? "partly served" : "not served"
      }
      // The desired value contains private keys, so JSON output has the summaries instead.
      row.details["desired"] = row.desired.map(JSONValue.string) ?? .null
      row.details["actual"] = row.actual.map(JSONValue.string) ?? .null
      return row
    }
  }

  private var otherKeys: [DiffRow] {
    let known: [Bytes] = ["pods/", "volumes/", "ingress/"]
    return ids(under: "desired/").filter { !known.contains(where: $0.hasPrefix) }.sorted().map {
      DiffRow(key: $0, desired: entry("desired/", $0), actual: entry("actual/", $0))
    }
  }
}
