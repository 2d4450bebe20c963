import JSON

extension StateMetrics {
  mutating func add(autoscaler: ClusterObject) {
    let (spec, status) = (autoscaler.spec, autoscaler.status)
    begin(autoscaler, kind: "horizontalpodautoscaler")
    add("info", ["kind", "name"].map { ("scaletargetref_" + $0, spec.text("scaleTargetRef", $0)) })
    add("spec_min_replicas", count: spec["minReplicas"])
    add("spec_max_replicas", count: spec["maxReplicas"])
    add("status_current_replicas", count: status["currentReplicas"])
    add("status_desired_replicas", count: status["desiredReplicas"])
    addConditions(of: autoscaler)
  }

  mutating func add(disruptionBudget budget: ClusterObject) {
    begin(budget, kind: "poddisruptionbudget")
    add("status_current_healthy", count: budget.status["currentHealthy"])
    add("status_desired_healthy", count: budget.status["desiredHealthy"])
    add("status_expected_pods", count: budget.status["expectedPods"])
    add("status_pod_disruptions_allowed", count: budget.status["disruptionsAllowed"])
  }

  mutating func add(quota: ClusterObject) {
    begin(quota, kind: "resourcequota")
    for type in ["hard", "used"] {
      for resource in quota.status[type]?.object?.members ?? [] {
        add("", [("resource", resource.name), ("type", type)], quantity: resource.value)
      }
    }
  }
}
