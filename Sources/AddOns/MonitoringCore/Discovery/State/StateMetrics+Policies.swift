import JSON
import Objects

extension StateMetrics {
  mutating func add(autoscaler: AutoscalingV2.HorizontalPodAutoscaler) {
    let (spec, status, target) = (
      autoscaler.spec, autoscaler.status, autoscaler.spec.scaleTargetRef
    )
    begin(autoscaler.metadata, kind: "horizontalpodautoscaler")
    add("info", [("scaletargetref_kind", target.kind), ("scaletargetref_name", target.name)])
    add("spec_min_replicas", count: spec.minReplicas)
    add("spec_max_replicas", count: spec.maxReplicas)
    add("status_current_replicas", count: status.currentReplicas)
    add("status_desired_replicas", count: status.desiredReplicas)
    add(conditions: status.conditions)
  }

  mutating func add(disruptionBudget budget: PolicyV1.PodDisruptionBudget) {
    begin(budget.metadata, kind: "poddisruptionbudget")
    add("status_current_healthy", count: budget.status.currentHealthy)
    add("status_desired_healthy", count: budget.status.desiredHealthy)
    add("status_expected_pods", count: budget.status.expectedPods)
    add("status_pod_disruptions_allowed", count: budget.status.disruptionsAllowed)
  }

  mutating func add(quota: AnyKind.Object) {
    begin(quota.metadata, kind: "resourcequota")
    for type in ["hard", "used"] {
      for (resource, quantity) in ResourceList(value: quota.status.json[type]).entries {
        add("", [("resource", resource), ("type", type)], quantity: quantity)
      }
    }
  }
}
