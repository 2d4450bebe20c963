import Base
import Foundation
import JSON
import Objects
import Schemas
import Testing

@Suite struct `The cost of field ownership` {
  private static let now = WallTime(milliseconds: 0)

  /// Returns how many times more CPU time ten times the input takes. The speed of a shared core
  /// varies, so this is the median over pairs of consecutive samples of similar duration.
  private func growth(_ work: ([String]) throws -> Void) throws -> Double {
    func seconds() -> Double {
      var time = timespec()
      clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
      return Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
    }
    func meanSeconds(size: Int, runs: Int) throws -> Double {
      let names = (0..<size).map { "n\(10_000 + $0)" }
      let start = seconds()
      for _ in 0..<runs { try work(names) }
      return (seconds() - start) / Double(runs)
    }
    let ratios = try (0..<9).map { _ in
      try meanSeconds(size: 2000, runs: 1) / meanSeconds(size: 200, runs: 10)
    }
    return ratios.sorted()[ratios.count / 2]
  }

  private func serviceAccount(_ names: [String]) -> JSONObject {
    let labels = JSONObject(names.map { JSONObject.Member(name: $0, value: "") })
    let json: JSONValue = [
      "apiVersion": "v1", "kind": "ServiceAccount",
      "metadata": ["name": "a", "finalizers": .strings(names), "labels": .object(labels)],
      "secrets": .array(names.map { ["name": .string($0)] }),
    ]
    return json.object ?? JSONObject()
  }

  @Test func `apply time is linear in the length of maps, sets and keyed lists`() throws {
    let manager = FieldManager(name: "m", operation: .apply, apiVersion: "v1")
    let ratio = try growth { names in
      var live: JSONObject?
      for part in [names, Array(names.suffix(names.count / 2))] {
        live = try ManagedFields.apply(
          serviceAccount(part), to: live, of: .serviceAccount, by: manager, at: Self.now)
      }
      #expect(live?["secrets"]?.array?.count == names.count / 2)
    }
    #expect(ratio <= 15)
  }

  @Test func `update time is linear in the number of managers that a client lists`() throws {
    let manager = FieldManager(name: "m", operation: .update, apiVersion: "v1")
    let ratio = try growth { names in
      let entries = names.map { name -> JSONValue in
        let fields = JSONObject([JSONObject.Member(name: "f:\(name)", value: [:])])
        return [
          "manager": .string(name), "operation": "Update", "apiVersion": "v1",
          "fieldsType": "FieldsV1", "fieldsV1": ["f:metadata": ["f:annotations": .object(fields)]],
        ]
      }
      var object = serviceAccount(names)
      object.editMember("metadata") { $0["managedFields"] = .array(entries) }
      ManagedFields.recordWrite(manager, from: nil, to: &object, of: .serviceAccount, at: Self.now)
      #expect(object["metadata"]?["managedFields"]?.array?.count == 10)
    }
    #expect(ratio <= 15)
  }
}
