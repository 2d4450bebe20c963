import Base
import JSON
import Objects
import Testing

@testable import APIServerCore

@Suite struct `The buffer of recent changes for watches` {
  private func object(_ kind: Kind, _ name: String, _ revision: Int64) -> StoredObject {
    StoredObject(
      key: .object(ObjectKey(kind, namespace: "v", name: name)), json: JSONObject(),
      createRevision: 1, modRevision: revision)
  }

  /// Returns a window of at most `count` changes: a pod at revision 10, a pod and two quotas at 11,
  /// and a pod and one quota at 12.
  private func window(holding count: Int) -> RecentChangeBuffer {
    var window = RecentChangeBuffer(countMax: count, bytesMax: 1 << 20)
    window.restart(at: 9, quotas: [])
    let changes = [
      object(.pod, "x", 10), object(.pod, "y", 11), object(.resourceQuota, "a", 11),
      object(.resourceQuota, "b", 11), object(.pod, "z", 12), object(.resourceQuota, "a", 12),
    ]
    for new in changes {
      if let change = CachedObjectChange(
        ObjectChange(revision: new.modRevision, old: nil, new: new))
      {
        window.append(change)
      }
    }
    return window
  }

  /// Returns the changes of a kind that a watch receives when it resumes after `revision`.
  private func resumedChanges(_ window: RecentChangeBuffer, _ kind: Kind, after revision: Int64)
    -> [String]?
  {
    window.resumePoint(after: revision, of: kind).map { resumed in
      (resumed.number..<window.end).map { window[$0] }
        .filter { $0.key.kind == kind && $0.revision > resumed.after }
        .map { "\($0.key.name) \($0.revision)" }
    }
  }

  @Test func `resuming at a revision that changed several quotas sends those changes again`() {
    let all = window(holding: 6)
    #expect(resumedChanges(all, .resourceQuota, after: 9) == ["a 11", "b 11", "a 12"])
    #expect(resumedChanges(all, .resourceQuota, after: 10) == ["a 11", "b 11", "a 12"])
    #expect(resumedChanges(all, .resourceQuota, after: 11) == ["a 11", "b 11", "a 12"])
    #expect(resumedChanges(all, .resourceQuota, after: 12) == [])
    #expect(resumedChanges(all, .pod, after: 11) == ["z 12"])
    #expect(resumedChanges(all, .pod, after: 8) == nil)
  }

  /// The client may have missed one of the two changes, and one can no longer be sent.
  @Test(arguments: [2, 3])
  func `a watch cannot resume at a multi-quota revision once one of its changes is evicted`(
    count: Int
  ) {
    let rest = window(holding: count)
    #expect(resumedChanges(rest, .resourceQuota, after: 11) == nil)
    #expect(resumedChanges(rest, .resourceQuota, after: 12) == [])
    #expect(resumedChanges(rest, .pod, after: 11) == ["z 12"])
    #expect(resumedChanges(rest, .pod, after: 10) == nil)
  }

  @Test
  func `a watch resumes at a multi-quota revision if only changes of other kinds were evicted`() {
    let rest = window(holding: 4)
    #expect(resumedChanges(rest, .resourceQuota, after: 11) == ["a 11", "b 11", "a 12"])
    #expect(resumedChanges(rest, .resourceQuota, after: 10) == nil)
  }

  @Test func `a watch can resume at a revision whose only quota change was evicted`() {
    let rest = window(holding: 0)
    #expect(resumedChanges(rest, .resourceQuota, after: 12) == [])
    #expect(resumedChanges(rest, .resourceQuota, after: 11) == nil)
  }

  @Test func `a buffer that starts at a revision with several quota changes sends them again`() {
    var window = RecentChangeBuffer(countMax: 6, bytesMax: 1 << 20)
    let (a, b) = (object(.resourceQuota, "a", 11), object(.resourceQuota, "b", 11))
    window.restart(at: 11, quotas: [a, b])
    #expect(resumedChanges(window, .resourceQuota, after: 11) == ["a 11", "b 11"])
    #expect(resumedChanges(window, .resourceQuota, after: 10) == nil)
    window.restart(at: 11, quotas: [a])
    #expect(resumedChanges(window, .resourceQuota, after: 11) == [])
    window.restart(at: 12, quotas: [])
    #expect(resumedChanges(window, .resourceQuota, after: 12) == [])
    // If the quotas are unknown, there may have been several.
    window.restart(at: 12)
    #expect(resumedChanges(window, .resourceQuota, after: 12) == nil)
    #expect(resumedChanges(window, .pod, after: 12) == [])
  }

  /// Simulates an API server that started at revision 12, received a change, and then loaded the
  /// earlier changes.
  @Test(arguments: [(7, 9), (4, 11), (3, 11), (2, 12), (1, 12)])
  func `older changes are prepended to the buffer, and the newest are kept if not all fit`(
    capacity: Int, start: Int64
  ) {
    var window = RecentChangeBuffer(countMax: capacity, bytesMax: 1 << 20)
    window.restart(at: 12)
    let first = window.end
    let new = object(.pod, "new", 13)
    if let change = CachedObjectChange(ObjectChange(revision: 13, old: nil, new: new)) {
      window.append(change)
    }
    window.prepend(with: self.window(holding: 6), upTo: 12)
    #expect(window.startRevision == start && window[first].key.name == "new")
    #expect(resumedChanges(window, .pod, after: start)?.last == "new 13")
    #expect(resumedChanges(window, .pod, after: start - 1) == nil)
    let quotas = resumedChanges(window, .resourceQuota, after: 11)
    #expect(quotas == (capacity == 7 ? ["a 11", "b 11", "a 12"] : nil))
  }

  @Test func `older changes are not prepended once the buffer has evicted a change`() {
    var window = RecentChangeBuffer(countMax: 1, bytesMax: 1 << 20)
    window.restart(at: 12)
    for revision in 13...14 as ClosedRange<Int64> {
      let new = object(.pod, "new", revision)
      if let change = CachedObjectChange(ObjectChange(revision: revision, old: nil, new: new)) {
        window.append(change)
      }
    }
    window.prepend(with: self.window(holding: 6), upTo: 12)
    #expect(window.startRevision == 13 && resumedChanges(window, .pod, after: 13) == ["new 14"])
  }
}
