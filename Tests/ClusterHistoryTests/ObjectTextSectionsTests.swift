import Base
import JSON
import Objects
import Testing

@testable import ClusterHistory

@Suite struct `The sections of a stored value` {
  private func randomValue(_ random: inout PRNG, depth: Int) -> JSONValue {
    let scalars: [JSONValue] = [.null, true, 2, "]}", "\\", #""status":{"#, "\u{E9}"]
    switch depth == 0 ? 0 : random.randomBelow(3) {
    case 0: return scalars[random.randomBelow(scalars.count)]
    case 1:
      return .array((0..<random.randomBelow(3)).map { _ in randomValue(&random, depth: depth - 1) })
    default:
      var object = JSONObject()
      for name in ["status", "metadata", "managedFields", "a\"status", "annotations"]
      where random.randomBelow(2) == 0 {
        object[name] = randomValue(&random, depth: depth - 1)
      }
      return .object(object)
    }
  }

  private func randomObject(_ random: inout PRNG) -> JSONObject {
    func pick(_ values: [JSONValue]) -> JSONValue { values[random.randomBelow(values.count)] }
    let condition: JSONValue = [
      "type": pick(["Ready", "Complete"]), "status": pick(["True", ""]),
    ]
    let status: JSONValue = [
      "phase": pick(["Running", "Succeeded"]), "conditions": [condition],
      "readyReplicas": pick([1, 5]), "observedGeneration": pick([1, 2]),
    ]
    var object = JSONObject()
    object["kind"] = pick(["Pod", "DaemonSet", "Deployment"])
    let (deleted, replicas) = (pick([.null, "2026-01-01T00:00:00Z"]), pick([1, 5, 9]))
    object["metadata"] = [
      "generation": 2, "deletionTimestamp": deleted,
      "managedFields": randomValue(&random, depth: 3),
      "annotations": randomValue(&random, depth: 1),
    ]
    object["spec"] = ["replicas": replicas, "template": randomValue(&random, depth: 3)]
    object["status"] = random.randomBelow(4) == 0 ? randomValue(&random, depth: 3) : status
    object["other"] = randomValue(&random, depth: 4)
    return object
  }

  @Test func `parsing sections gives the same results as parsing the whole value`() {
    var random = PRNG(seed: 1)
    for round in 0..<400 {
      let object = randomObject(&random)
      let text = JSONValue.object(object).text(round % 4 == 0 ? .indented : .compact)
      let sections = ObjectTextSections(Bytes(text))
      let desired = ObjectContentHashes.hash(of: HistoryContentFilter.desiredStateFields(object))
      #expect(ObjectContentHashes.desiredStateHash(of: sections) == desired, "\(text)")
      for collection in ["pods", "jobs", "deployments", "example.com"] as [Bytes] {
        let hashes = ObjectContentHashes(
          text: .init(sections, in: collection), sections, in: collection)
        let status = UndoStatusFields(of: object, in: collection)
        #expect(hashes.recordedStatus == ObjectContentHashes.hash(of: status))
        #expect(hashes.isFinished == HistoryContentFilter.isFinished(object, in: collection))
        #expect(hashes.isBeingDeleted == (object["metadata"]?["deletionTimestamp"] != .null))
      }
    }
  }

  @Test func `a truncated or corrupted value never crashes the scan`() {
    var random = PRNG(seed: 2)
    let punctuation = Array(#"{}[]"\,"#.utf8)
    for _ in 0..<500 {
      var bytes = randomObject(&random).bytes.array
      bytes[random.randomBelow(bytes.count)] = punctuation[random.randomBelow(punctuation.count)]
      let sections = ObjectTextSections(Bytes(bytes).prefix(random.randomBelow(bytes.count * 2)))
      _ = ObjectContentHashes(text: .init(sections, in: "pods"), sections, in: "pods")
      _ = ObjectContentHashes.desiredStateHash(of: sections)
    }
  }
}
