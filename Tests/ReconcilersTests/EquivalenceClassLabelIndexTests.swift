import Base
import JSON
import Objects
import Testing

@testable import Reconcilers

@Suite struct `The label index of pod equivalence classes` {
  private func cohort(_ labels: [String: String], spec: JSONValue) -> PodEquivalenceClass {
    let pod = CoreV1.Pod(value: ["metadata": ["namespace": "default"], "spec": spec])
    return PodEquivalenceClass(
      namespace: "default", labels: labels, interPodTerms: PodAffinityRules(pod), state: .active)
  }

  private func avoiding(_ selector: JSONValue) -> JSONValue {
    let term: JSONValue = ["topologyKey": "zone", "labelSelector": selector]
    return [
      "affinity": ["podAntiAffinity": ["requiredDuringSchedulingIgnoredDuringExecution": [term]]]
    ]
  }

  private func randomCohort(_ random: inout PRNG) -> PodEquivalenceClass {
    func value() -> String { "v\(random.randomBelow(3))" }
    let expressions = (0..<random.randomBelow(3)).map { _ -> JSONValue in
      let operation = ["In", "In", "NotIn", "Exists"][random.randomBelow(4)]
      let values = operation == "Exists" ? [] : (0...random.randomBelow(2)).map { _ in value() }
      return [
        "key": .string("k\(random.randomBelow(3))"), "operator": .string(operation),
        "values": .strings(values),
      ]
    }
    let selector: JSONValue = ["matchExpressions": .array(expressions)]
    let spread: JSONValue = ["topologyKey": "zone", "labelSelector": selector]
    let specs = [[:], avoiding(selector), ["topologySpreadConstraints": [spread]]]
    let labels = (0..<random.randomBelow(4)).map { ("k\($0)", value()) }
    return cohort(Dictionary(uniqueKeysWithValues: labels), spec: specs[random.randomBelow(3)])
  }

  @Test(arguments: 0..<UInt64(20))
  func `the index finds every equivalence class that an affinity term selects`(
    seed: UInt64
  ) {
    func selects(_ holder: PodEquivalenceClass, _ other: PodEquivalenceClass) -> Bool {
      (holder.interPodTerms?.terms ?? []).contains {
        $0.selects(other.labels, in: "default", withLabels: [:])
      }
    }
    var random = PRNG(seed: seed)
    var (index, present) = (EquivalenceClassLabelIndex(), Set<PodEquivalenceClass>())
    for _ in 0..<200 {
      let changed = randomCohort(&random)
      if present.remove(changed) == nil {
        present.insert(changed)
        index.insert(changed)
      } else {
        index.remove(changed)
      }
      let own = randomCohort(&random)
      let related = present.filter { other in
        selects(own, other) || selects(other, own)
          || (own.interPodTerms?.spread ?? []).contains { $0.selects(other.labels) }
      }
      let candidates = index.possiblyRelatedClasses(for: own) ?? present
      #expect(related.isSubset(of: candidates) && candidates.isSubset(of: present))
    }
  }

  @Test func `a lookup returns few candidates among 500 applications that share one label`() throws
  {
    let applications = (0..<500).map { number in
      let labels = ["chart": "server", "instance": "app-\(number)"]
      return cohort(labels, spec: avoiding(["matchLabels": StringMap(labels).value]))
    }
    var index = EquivalenceClassLabelIndex()
    for application in applications { index.insert(application) }
    #expect(try #require(index.possiblyRelatedClasses(for: applications[250])).count <= 2)
  }
}
