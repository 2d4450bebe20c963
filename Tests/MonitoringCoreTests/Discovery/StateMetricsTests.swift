import Base
import JSON
import MonitoringCore
import Testing

@Suite struct `Cluster state metrics` {
  private func page(_ collection: ClusterObjects.Collection, _ fields: String) throws -> String {
    let object = try YAMLDocument.documents(in: Bytes("metadata: {name: a}\n" + fields))[0].value
    let objects = ClusterObjects([collection.rawValue: [object]])
    return StateMetrics.renderMetrics(of: objects, showsNames: true).text
  }

  @Test func `the metrics include workloads`() throws {
    let job = try page(.jobs, "status: {startTime: '1970-01-01T00:01:00Z'}")
    #expect(job.contains(#"kube_job_status_start_time{job_name="a",} 60.0"#))
    #expect(job.contains(#"kube_job_info{job_name="a",} 1.0"#) && !job.contains("deadline"))
    let deployment = try page(.deployments, "spec: {paused: true}")
    #expect(deployment.contains(#"kube_deployment_spec_paused{deployment="a",} 1.0"#))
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

  @Test func `the metrics include Services, Ingresses and QoS classes`() throws {
    let service = try page(.services, "spec: {clusterIP: 10.96.0.9}")
    #expect(service.contains(#"kube_service_info{service="a",cluster_ip="10.96.0.9",} 1.0"#))
    let ingress = try page(.ingresses, "spec: {}")
    #expect(ingress.contains(#"kube_ingress_info{ingress="a",ingressclass="_default",} 1.0"#))
    let pod = try page(.pods, "status: {qosClass: Burstable}")
    #expect(pod.contains(#"kube_pod_status_qos_class{pod="a",qos_class="Burstable",} 1.0"#))
  }

  @Test func `the metrics name every claim that a pod uses`() throws {
    let pod = try page(
      .pods,
      """
      spec: {volumes: [{name: b, persistentVolumeClaim: {claimName: c, readOnly: true}},
                       {name: d, ephemeral: {}}, {name: e, emptyDir: {}}]}
      """)
    #expect(pod.contains(#"claims_readonly{pod="a",volume="b",persistentvolumeclaim="c",} 1.0"#))
    #expect(pod.contains(#"claims_info{pod="a",volume="d",persistentvolumeclaim="a-d",} 1.0"#))
    #expect(!pod.contains(#"volume="e""#))
  }

  @Test func `init containers have the same series as other containers`() throws {
    let container = "[{name: b, resources: {requests: {cpu: 1}, limits: {memory: 1Mi}}}]"
    let status = "[{name: b, restartCount: 7, state: {waiting: {reason: CrashLoopBackOff}}}]"
    let regular = try page(
      .pods, "spec: {containers: \(container)}\nstatus: {containerStatuses: \(status)}")
    let initial = try page(
      .pods, "spec: {initContainers: \(container)}\nstatus: {initContainerStatuses: \(status)}")
    #expect(initial.contains(#"_init_container_status_restarts_total{pod="a",container="b",} 7"#))
    #expect(initial == regular.replacing("kube_pod_container", with: "kube_pod_init_container"))
  }

  @Test func `the metrics list each address of Endpoints once`() throws {
    let text = try page(
      .endpoints,
      """
      subsets: [{notReadyAddresses: [{ip: 10.0.0.1}], ports: [{port: 1}, {port: 2}]},
                {notReadyAddresses: [{ip: 10.0.0.1}], ports: [{port: 3}]}]
      """)
    let expected = """
      kube_endpoint_info{endpoint="a",} 1.0
      kube_endpoint_address_available{endpoint="a",} 0.0
      kube_endpoint_address_not_ready{endpoint="a",} 3.0
      kube_endpoint_address{endpoint="a",ip="10.0.0.1",ready="false",} 1.0

      """
    #expect(text == expected)
  }

  @Test func `a Secret is reduced to its identity, and never named`() {
    let secret: JSONValue = [
      "metadata": ["name": "login", "uid": "u", "annotations": ["applied": "sesame"]],
      "data": ["password": "sesame"],
    ]
    let identity = ClusterObjects.identity(of: secret)
    #expect(!identity.text().contains("sesame"))
    let objects = ClusterObjects([ClusterObjects.Collection.secrets.rawValue: [identity]])
    let text = StateMetrics.renderMetrics(of: objects, showsNames: true).text
    #expect(text == "kube_secret_info{uid=\"u\",} 1.0\n")
  }

  @Test(arguments: [
    ClusterObjects.Collection.services, .ingresses, .endpoints, .networkPolicies, .configMaps,
  ])
  func `names and addresses are shown only on request`(_ collection: ClusterObjects.Collection) {
    let object: JSONValue = [
      "metadata": ["name": "private", "uid": "u"],
      "spec": ["externalName": "private.example", "ingressClassName": "private"],
      "subsets": [["addresses": [["ip": "private"]]]],
    ]
    let objects = ClusterObjects([collection.rawValue: [object]])
    let text = StateMetrics.renderMetrics(of: objects).text
    #expect(text.contains(#"{uid="u",} 1.0"#) && !text.contains("private"))
    #expect(StateMetrics.renderMetrics(of: objects, showsNames: true).text.contains("private"))
  }

  @Test func `an oversized label value is truncated`() throws {
    let name = String(repeating: "x", count: 20_000)
    let text = try page(.ingresses, "spec: {ingressClassName: \(name)}")
    #expect(text.contains("\"\(name.prefix(512))\""))
  }

  @Test func `the metrics include persistent volumes and claims`() throws {
    let claim = try page(.claims, "status: {phase: Lost}")
    #expect(claim.contains(#"_status_phase{persistentvolumeclaim="a",phase="Lost",} 1.0"#))
    let volume = try page(.volumes, "spec: {capacity: {storage: 1E}}")
    #expect(volume.contains(#"kube_persistentvolume_capacity_bytes{persistentvolume="a",} 1e+18"#))
  }
}
