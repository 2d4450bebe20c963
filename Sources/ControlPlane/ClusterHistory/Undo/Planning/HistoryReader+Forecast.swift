import APIServerCore
import Base
import Objects
import ReconcilerKit
import Reconcilers
import Registry

extension HistoryReader {
  /// Recording pauses during a forecast, so this limit is lower than that of `keelson plan`.
  private static let forecastWritesMax: Int64 = 10_000

  /// Predicts the effects of an undo on the objects that the user may list. Returns nil if the user
  /// may not perform the writes.
  func forecast(of writes: [PlannedWrite]) -> ChangeForecast? {
    let isAllowed = writes.allSatisfy {
      request.allows(
        AccessAttributes($0.action.rawValue, $0.key.kind, in: $0.key.scope, name: $0.key.name))
    }
    guard isAllowed, !writes.isEmpty else { return nil }
    // From other namespaces, include only pods, because they use the nodes' resources.
    let scopes = Set(writes.map(\.key.scope))
    let objects = request.view.objects(in: .registry).filter { object in
      guard let key = object.objectKey, key.kind != .event else { return false }
      return key.kind == .pod || key.namespace.isEmpty
        || !scopes.isDisjoint(with: ["", key.namespace])
    }
    var registry = ObjectRegistry(writer: "keelson-undo")
    registry.hasAdmissionRules = true
    registry.hasServiceAccounts = request.view.count(of: .serviceAccount) > 0
    var settings = ChangeForecast.Settings(registry: registry)
    settings.writesMax = Self.forecastWritesMax
    var forecast = ChangeForecast(
      of: writes.map { .set($0.key, $0.target) }, in: ClusterView(Array(objects)),
      at: request.revision,
      settings: settings,
      context: PlanContext(now: now, random: PRNG(seed: UInt64(bitPattern: now.milliseconds))))
    forecast.restrictResults(to: { key in
      [key.kind, .pod].allSatisfy {
        request.allows(AccessAttributes("list", $0, in: key.namespace))
      }
    })
    return forecast
  }
}
