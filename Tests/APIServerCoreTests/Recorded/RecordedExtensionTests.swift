import Base
import Testing

/// Replays the tables of sections 1 to 12 of `Fixtures/registry/extensions.md`, and counts their
/// rows. A row counts as asserted only if a replay has compared it in this run.
@Suite struct `Coverage of the Kubernetes responses recorded in extensions.md` {
  /// The rows that are not asserted as written, by section and first cell.
  private static let listed: [(section: Int, ideas: [String], reason: String)] = [
    (
      1, ["10–30 ms"],
      "One write accepts the names and establishes the definition, so none is ever Installing."
    ),
    (
      3, ["Accept only `application/vnd.kubernetes.protobuf`"],
      "Code, reason and text are compared. The Status comes as JSON, as all of Keelson's errors do."
    ),
    (
      4,
      [
        "apply: duplicate in a set", "apply: duplicate key in a map list",
        "apply: map list item without key", "apply: unknown field", "apply: wrong type",
        "apply: scalar for an object",
      ],
      "The text is compared. The code is 400, since section 13 counts the 500 among the faults."
    ),
    (
      9, ["`int('x')`", "`int('x') + 1`"],
      "The refusal and its cause are compared. Keelson names the place, and no internal error."
    ),
    (
      9, ["`timestamp('2020-01-02T03:04:05Z').getHours('Europe/Berlin')`"],
      "CEL takes no zone by name: the built-in rules of zones begin in 2025, and would be wrong."
    ),
  ]

  private typealias Replay = @Sendable () throws -> Void
  private typealias Reviews = `The reviews that webhooks get`

  private static let replays: [Replay] = [
    { try RecordedLifecycle().replayCreation() }, { try RecordedLifecycle().replayDeletion() },
    { try RecordedLifecycle.replayConflicts() }, { try `A definition is judged`().replayRows() },
    { try RecordedObjects().replayValues() }, { try RecordedObjects().replayRules() },
    { try `Custom objects`().`invalid requests get the errors recorded from Kubernetes`() },
    { try `Custom objects`().`server-side apply merges sets and list maps as Kubernetes does`() },
    {
      try `Custom objects`().`the scale subresource gives the responses recorded from Kubernetes`()
    },
    { try `Custom objects`().`table cells match those recorded from Kubernetes`() },
    {
      try `Versions of a custom kind`()
        .`version ordering, deprecation warnings and unserved versions match Kubernetes`()
    },
    {
      try `Versions of a custom kind`()
        .`conversion webhook failures get the errors recorded from Kubernetes`()
    },
    {
      try `OpenAPI of a custom kind`().`the document has the operations recorded from Kubernetes`()
    },
    { try RecordedExpressions().replayRows() }, { try `Recorded policies`().replayRows() },
    { try `Recorded answers of webhooks`().replayRows() },
    { try Reviews().`reviews match those recorded from Kubernetes`() },
    {
      try Reviews().`a review has Kubernetes' headers and shows the object as it is then stored`()
    },
    { try Reviews().`a patch is reviewed as an update even if it changes nothing`() },
    { try Reviews().`an apply that creates an object is reviewed as a create`() },
    {
      try Reviews().`deleting a collection sends one review per object, without a name`(query: "")
    },
    { try Reviews().`a status review shows the stored spec`() },
    {
      try Reviews().`the review of a binding, eviction or token request contains the posted kind`()
    },
    { try Reviews().`the review of an exec request contains PodExecOptions`() },
    { try Reviews().`a Namespace's review has its own name as the namespace`() },
    {
      try Reviews()
        .`a review uses the API version in the webhook's rules, and its patch is converted back`()
    },
  ]

  private struct Row {
    let location: RowLocation
    let section: Int
    let text: String

    func has(_ title: String) -> Bool { text.hasPrefix("| \(title) |") }
  }

  /// Returns every table line except the headers. It shares no parser with the replays, so that
  /// rows they miss are still counted.
  private static func rows(of file: String, section first: Int) -> [Row] {
    let lines = SchemaRow.lines(of: file)
    var section = first
    return zip(lines, lines.dropFirst() + [""]).enumerated().compactMap { index, pair in
      let (line, next) = pair
      section = line.prefixMatch(of: /## (\d+)\./).flatMap { Int($0.1) } ?? section
      guard (1...12).contains(section), line.hasPrefix("|"), !line.hasPrefix("|--"),
        !next.hasPrefix("|--")
      else { return nil }
      return Row(location: RowLocation(file: file, line: index + 1), section: section, text: line)
    }
  }

  @Test
  func `every recorded response is checked or listed as skipped, and at most 2% are skipped`()
    async throws
  {
    let noted = Guarded<Set<RowLocation>>([])
    try await RowLocation.$compared.withValue(noted) {
      try await withThrowingTaskGroup(of: Void.self) { group in
        for replay in Self.replays { group.addTask { try replay() } }
        try await group.waitForAll()
      }
    }
    let compared = noted.withLock { $0 }
    let rows =
      Self.rows(of: "extensions.md", section: 0)
      + Self.rows(of: RecordedExpressions.file, section: 9)
    var excused: Set<RowLocation> = []
    for (section, ideas, reason) in Self.listed {
      for title in ideas {
        let found = rows.filter { $0.section == section && $0.has(title) }.map(\.location)
        #expect(found.count == 1, "\(title) must name one row")
        #expect(compared.isDisjoint(with: found), "\(title) is asserted, and need not be listed")
        excused.formUnion(found)
        print("extensions.md, section \(section), listed: \(title): \(reason)")
      }
    }
    for row in rows where !compared.contains(row.location) && !excused.contains(row.location) {
      Issue.record(
        "\(row.location.file):\(row.location.line) is not asserted nor listed: \(row.text)")
    }
    let asserted = rows.count { compared.contains($0.location) }
    print("extensions.md: \(rows.count) rows, \(asserted) asserted, \(excused.count) listed")
    #expect(Set(rows.map(\.section)) == Set(1...12))
    #expect(excused.count * 100 <= rows.count * 2)
  }
}
