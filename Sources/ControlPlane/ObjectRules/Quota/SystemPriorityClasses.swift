public import JSON
import Objects

/// The priority classes that every cluster has.
public enum SystemPriorityClasses {
  public static let manifests: [(name: String, json: JSONObject)] = PriorityAndRuntimeClassAdmission
    .system.map {
      known in
      (
        known.name,
        JSONObject([
          .init(name: "metadata", value: ["name": .string(known.name)]),
          .init(name: "value", value: .number(known.value)),
          .init(name: "description", value: .string(known.description)),
        ])
      )
    }
}
