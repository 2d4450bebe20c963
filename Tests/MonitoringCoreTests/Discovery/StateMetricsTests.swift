import Base
import MonitoringCore
import Testing

@Suite struct `Cluster state metrics` {
  private func page(_ collection: ClusterObjects.Collection, _ fields: String) throws -> String {
    var cluster = try SampleCluster()
    try cluster.add(collection, "metadata: {name: a}\n" + fields)
    return StateMetrics.renderMetrics(of: ClusterObjects(cluster.collections)).text
  }

  @Test func `the metrics include workloads`() throws {
    let job = try page(.jobs, "status: {startTime: '1970-01-01T00:01:00Z'}")
    #expect(job.contains(#"kube_job_status_start_time{job_name="a",} 60.0"#))
    let set = try page(.statefulSets, "status: {currentRevision: b, updateRevision: c}")
    #expect(set.contains(#"statefulset_status_update_revision{statefulset="a",revision="c",} 1"#))
    let cronJob = try page(.cronJobs, "status: {active: [{}, {}]}")
    #expect(cronJob.contains(#"kube_cronjob_status_active{cronjob="a",} 2.0"#))
  }

  @Test func `the metrics include autoscalers, disruption budgets and quotas`() throws {
    let autoscaler = try page(.autoscalers, "spec: {maxReplicas: 5}")
    #expect(autoscaler.contains(#"_spec_max_replicas{horizontalpodautoscaler="a",} 5.0"#))
    let budget = try page(.disruptionBudgets, "status: {desiredHealthy: 2}")
    #expect(budget.contains(#"_status_desired_healthy{poddisruptionbudget="a",} 2.0"#))
    let quota = try page(.quotas, "status: {used: {requests.cpu: 500m}}")
    #expect(quota.contains(#"quota{resourcequota="a",resource="requests.cpu",type="used",} 0.5"#))
  }

  @Test func `the metrics include persistent volumes and claims`() throws {
    let claim = try page(.claims, "status: {phase: Lost}")
    #expect(claim.contains(#"_status_phase{persistentvolumeclaim="a",phase="Lost",} 1.0"#))
    let volume = try page(.volumes, "spec: {capacity: {storage: 1E}}")
    #expect(volume.contains(#"kube_persistentvolume_capacity_bytes{persistentvolume="a",} 1e+18"#))
  }
}
