import APIServerCore
import Base
import JSON
import Objects
import Testing

@testable import ClusterHistory

@Suite struct `The history of a Secret, without the permission for earlier values` {
  /// Returns all responses after the Secret had `first`, and then the `later` values. Nil deletes
  /// it.
  private func responses(first: String, later: [String?]) throws -> [String] {
    let history = try RecordedCluster()
    history.forbiddenVerb = EarlierSecretAccess.verb
    var revisions = [history.revision]
    for value in [first, "c2Vjb25k"] + later {
      let data: JSONValue = ["data": ["a": .string(value ?? "")]]
      revisions.append(
        value == nil ? try history.delete(.secret, "s") : history.patch(.secret, "s", data))
    }
    let routes: [(String, String, (HistoryReader) throws -> JSONValue)] = [
      ("objects", "at", { try $0.objectsAtRevisionJSON() }),
      ("diff", "from", { try $0.diffJSON() }), ("changes", "since", { try $0.changesJSON() }),
      ("blame", "since", { try $0.lastChangePerField() }),
      ("undo", "since", { try UndoPlanner($0).plan.json }),
      ("undo", "revision", { try UndoPlanner($0).plan.json }),
    ]
    var texts: [String] = []
    for scope in ["", "&resource=secrets", "&resource=secrets&name=s"] {
      for (route, parameter, respond) in routes {
        for revision in revisions {
          let query = "namespace=shop&\(parameter)=\(revision)\(scope)"
          do { texts.append(try respond(history.reader(route, query)).text()) } catch {
            texts.append("\(error)")
          }
        }
      }
    }
    return texts
  }

  /// A user can write a guess, so no response may even depend on whether it is right.
  @Test(
    arguments: [[], [nil], ["Z3Vlc3M="], [nil, "Z3Vlc3M="], ["Z3Vlc3M=", nil]] as [[String?]])
  func `does not depend on a replaced value`(later: [String?]) throws {
    let (right, wrong) = (
      try responses(first: "Z3Vlc3M=", later: later), try responses(first: "b3RoZXI=", later: later)
    )
    #expect(zip(right, wrong).first { $0 != $1 }?.0 == nil)
    #expect(right.contains { $0.contains(bytes: "cannot read-history resource") })
  }

  @Test func `has the current value, and lets the user undo a creation`() throws {
    let history = try RecordedCluster()
    history.forbiddenVerb = EarlierSecretAccess.verb
    let revision = history.patch(.secret, "s", ["data": ["a": "bmV3"]])
    let reader = try history.reader("objects", "resource=secrets&at=\(revision)")
    #expect(try reader.objectsAtRevisionJSON().text().contains(bytes: "bmV3"))
    #expect(try history.plan("revision=\(revision)").steps.map(\.action) == [.delete])
  }
}
