import Base
public import JSON
import Objects

/// The remaining writes and checks of an undo, as the API server's `undo` endpoint returns them.
///
/// Like a reconciler's plan, it is derived from the current state. The client sends the writes and
/// requests a new plan until none are left, so an interrupted undo continues where it stopped.
public struct UndoPlan: Equatable, Sendable {
  public let id: Int64
  let clientName: String
  let until: Int64
  public internal(set) var steps: [UndoStep] = []
  /// The steps that would not be safe yet. A later plan has them in `steps`.
  public internal(set) var deferred: [UndoStep] = []
  /// The later changes that the steps overwrite, and the data that they delete.
  public internal(set) var conflicts: [String] = []
  var notes: [String] = []
  /// Messages about objects and data that cannot be restored.
  public internal(set) var problems: [String] = []
  /// The objects whose deletion must finish first.
  public internal(set) var terminating: [String] = []
  /// Messages about workloads and claims that are less ready than before the changes.
  public internal(set) var unready: [String] = []
  /// The predicted effects, if the request has `forecast=true`.
  var forecast = JSONValue.null
  /// Whether the forecast has a rejected write, or a problem for a workload that was ready.
  public internal(set) var predictsFailure = false

  /// The parameters with which a request gets the next plan of the same undo.
  public var continuation: [String: String] { ["tag": clientName, "until": String(until)] }

  /// The parts that users see.
  public var preview: JSONValue {
    [
      "id": .number(id), "steps": .array((steps + deferred).map(\.preview)),
      "conflicts": .strings(conflicts), "notes": .strings(notes), "problems": .strings(problems),
      "forecast": forecast,
    ]
  }

  var json: JSONValue {
    [
      "id": .number(id), "tag": .string(clientName), "until": .number(until),
      "steps": .array(steps.map(\.json)), "deferred": .array(deferred.map(\.json)),
      "conflicts": .strings(conflicts), "notes": .strings(notes), "problems": .strings(problems),
      "terminating": .strings(terminating), "unready": .strings(unready),
      "forecast": forecast,
      "predictsFailure": .bool(predictsFailure),
    ]
  }
}

extension UndoPlan {
  /// Fails unless the JSON is a plan whose steps are all recognized.
  public init?(_ json: JSONValue) {
    guard let id = json["id"]?.int64, let tag = json["tag"]?.string,
      let until = json["until"]?.int64
    else { return nil }
    self.init(id: id, clientName: tag, until: until)
    let (now, later) = (json["steps"]?.array ?? [], json["deferred"]?.array ?? [])
    (steps, deferred) = (now.compactMap(UndoStep.init), later.compactMap(UndoStep.init))
    guard steps.count == now.count, deferred.count == later.count else { return nil }
    func stringList(_ name: String) -> [String] { json[name]?.array?.compactMap(\.string) ?? [] }
    (conflicts, problems) = (stringList("conflicts"), stringList("problems"))
    notes = stringList("notes")
    (terminating, unready) = (stringList("terminating"), stringList("unready"))
    (forecast, predictsFailure) = (json["forecast"] ?? .null, json["predictsFailure"] == true)
  }
}
