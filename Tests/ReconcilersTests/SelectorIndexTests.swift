import Base
import JSON
import Objects
import ReconcilerKit
import Testing

@Suite struct `Lookups by label and selector` {
  private func labels(_ random: inout PRNG, namesMax: Int) -> JSONValue {
    var labels = JSONObject()
    for _ in 0..<random.randomBelow(namesMax + 1) {
      labels[["a", "b", "c"][random.randomBelow(3)]] = .string(
        ["", "1", "2", "3"][random.randomBelow(4)])
    }
    return .object(labels)
  }

  private func selector(_ random: inout PRNG) -> JSONValue {
    let expressions: [JSONValue] = [
      [], [], [["key": "a", "operator": "Exists"]], [["key": "b", "operator": "Wrong"]],
      [["key": "b", "operator": "In", "values": ["1", "2"]]],
      [["key": "c", "operator": "NotIn", "values": ["1"]]],
    ]
    return [
      "matchLabels": labels(&random, namesMax: 2),
      "matchExpressions": expressions[random.randomBelow(expressions.count)],
    ]
  }

  @Test(arguments: 0..<10) func `indexed lookups agree with a scan after any changes`(seed: UInt64)
  {
    var random = PRNG(seed: seed)
    var view = ClusterView(isFullyIndexed: seed > 1)
    for _ in 0..<400 {
      let kind = [Kind.pod, .pod, .service, .podDisruptionBudget][random.randomBelow(4)]
      let key = ObjectKey(
        kind, namespace: ["x", "y"][random.randomBelow(2)], name: "\(random.randomBelow(40))")
      let json: JSONValue = [
        "metadata": ["name": .string(key.name), "labels": labels(&random, namesMax: 3)],
        "spec": ["selector": kind == .service ? labels(&random, namesMax: 2) : selector(&random)],
      ]
      if random.randomBelow(5) == 0 {
        _ = view.remove(.object(key))
      } else {
        _ = view.put(
          StoredObject(
            key: .object(key), json: json.object ?? JSONObject(), createRevision: 1, modRevision: 1)
        )
      }
      let parsed = (try? LabelSelector(json: selector(&random))) ?? .nothing
      let matching = view.objects(.pod, in: "x").filter { parsed.matches($0.meta.labels) }
      #expect(view.objects(.pod, in: "x", matching: parsed) == matching)
      #expect(view.objectsWithoutController(.pod, in: "x", matching: parsed) == matching)

      let own = ObjectMeta(of: json.object ?? JSONObject()).labels
      let services = view.objects(.service, in: "x").filter { service in
        let required = service.json["spec"]?["selector"]?.object?.members ?? []
        return !required.isEmpty && required.allSatisfy { own[$0.name] == $0.value.string }
      }
      #expect(view.objects(.service, in: "x", selecting: own) == services)
      let budgets = view.objects(.podDisruptionBudget, in: "x").filter {
        (try? LabelSelector(json: $0.json["spec"]?["selector"]))?.matches(own) == true
      }
      #expect(view.objects(.podDisruptionBudget, in: "x", selecting: own) == budgets)
    }
  }
}
