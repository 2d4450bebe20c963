import Base
import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

@Suite struct `Explanations from the 'keelson why' command` {
  private var scene = WhyScene()

  private static let start = "start one with 'keelson up' or 'keelson"

  @Test mutating func `why explains objects after five days without a control plane`() {
    scene.run(WhyScene.workload(.deployment, "old"))
    let old = scene.newestPod
    let node = scene.world.store.objects(.pod).first?.pod?.node ?? ""
    scene.elected = []
    scene.world.create(WhyScene.workload(.deployment, "web", replicas: 3))
    scene.world.create(podObject("p"))
    scene.world.advanceTime(seconds: 5 * 86_400)
    #expect(
      scene.why(.deployment, "web") == """
        deployment/web has 0 of 3 pods available because no controller-manager is running \
        (waiting for 5d); \(Self.start) controller-manager'.
        """)
    #expect(
      scene.why(.pod, "p") == """
        pod/p is Pending because no scheduler is running (waiting for 5d); \
        \(Self.start) scheduler'.
        """)
    #expect(scene.why(.deployment, "old") == "deployment/old has 1 of 1 pod available.")
    // No controller is running to record the lost heartbeat on the Node or the pod.
    scene.world.apply(
      WriteStep([.put(.actualNode(node), nodeReport().object ?? JSONObject(), from: nil)]))
    #expect(
      scene.why(.deployment, "old") == """
        deployment/old has 0 of 1 pod available because pod/\(old) may have stopped: node/\(node) \
        is not sending heartbeats: its node agent is not running or cannot reach the store; start \
        the node agent, or, if its host is permanently lost, run 'keelson hosts remove \(node)' \
        (in a single-host cluster, 'kubectl delete node \(node)').
        """)
  }

  @Test mutating func `why detects a clock jump`() {
    scene.run(WhyScene.workload(.deployment, "web").setting(["spec", "minReadySeconds"], 10))
    #expect(
      scene.explain(.deployment, "web", clockSkew: -3 * 86_400).sentence == """
        deployment/web has 0 of 1 pod available because a host's clock is wrong: \
        pod/\(scene.newestPod) became ready at 2026-09-21T14:13:20Z, which is 3d in the future; \
        synchronize the clocks of all hosts, and delete that pod if its timestamp is wrong.
        """)
    #expect(scene.why(.deployment, "web").hasSuffix("ready for minReadySeconds (10) yet."))
  }

  @Test mutating func `why explains a request that does not fit because of runtime overhead`() {
    scene.run([
      "apiVersion": "node.k8s.io/v1", "kind": "RuntimeClass", "metadata": ["name": "heavy"],
      "handler": "runc", "overhead": ["podFixed": ["cpu": "250m"]],
    ])
    scene.run(podObject("p", requests: ["cpu": "4"], spec: ["runtimeClassName": "heavy"]))
    #expect(scene.why(.pod, "p").contains("with a request of 3750m cpu"))
  }

  @Test(arguments: [
    ("PodResizePending", "Deferred", "no cpu", "PodResizePending (Deferred): no cpu"),
    ("PodResizePending", "Infeasible", "no cpu.", "PodResizePending (Infeasible): no cpu"),
    ("PodResizeInProgress", "Error", "in use", "PodResizeInProgress (Error): in use"),
    ("PodResizeInProgress", "", "", "PodResizeInProgress"),
  ])
  mutating func `why reports an incomplete resize`(
    type: String, reason: String, message: String, expected: String
  ) {
    scene.run(podObject("p"))
    let resize: JSONValue = [
      "type": .string(type), "status": "True", "reason": .string(reason),
      "message": .string(message),
    ]
    for (status, state) in [("True", "is ready"), ("False", "is not ready")] {
      let ready: JSONValue = ["type": "Ready", "status": .string(status)]
      scene.world.edit(StorageScene.key(.pod, "p"), ["status", "conditions"], [ready, resize])
      let sentence = scene.why(.pod, "p")
      #expect(sentence.hasPrefix("pod/p \(state)"))
      #expect(sentence.hasSuffix(". The resize of pod/p is not complete: \(expected)."))
    }
  }

  @Test mutating func `why explains a pod that does not fit on a full node`() {
    scene.world.edit(ObjectKey(.node, name: "n2"), ["spec", "unschedulable"], true)
    scene.run(
      ["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "batch"]],
      podObject("small", requests: ["cpu": "200m"]),
      WhyScene.workload(.deployment, "report", replicas: 3, cpu: "800m")
        .setting(["metadata", "namespace"], "batch"))
    scene.run(podObject("p", requests: ["cpu": "2"]))
    let explanation = scene.explain(.pod, "p")
    #expect(
      explanation.sentence == """
        pod/p is Pending because it does not fit on any of the 2 nodes: n2 has been cordoned and \
        n1 has insufficient cpu; it would fit if you scale batch/report from 3 to 2, or with a \
        request of 1400m cpu, or if you uncordon n2.
        """)
    #expect(
      explanation.details == """
        NODE   FILTER              VERDICT
        n1     NodeResourcesFit    the pod requests 2 cpu; 1400m of 4 is free
        n2     NodeUnschedulable   the node has been cordoned

        The pod would fit if you scale batch/report from 3 to 2.
        The pod would fit with a request of 1400m cpu.
        The pod would fit if you uncordon n2.

        """)
    scene.world.edit(
      ObjectKey(.deployment, namespace: "batch", name: "report"), ["spec", "replicas"], 2)
    scene.world.runUntilIdle(nodes: false)
    for pod in scene.world.store.objects(.pod) where pod.meta.isBeingDeleted {
      scene.world.apply(WriteStep([.delete(pod, DeleteOptions(gracePeriodSeconds: 0))]))
    }
    scene.run()
    #expect(scene.why(.pod, "p") == "pod/p is ready on node/n1.")
    #expect(scene.explain(.pod, "p").table.map(\.first) == ["NODE", "n1"])
  }

  @Test mutating func `why suggests a label or a toleration only if the pod would then fit`() {
    let taints: JSONValue = [["key": "gpu", "effect": "NoSchedule"]]
    scene.world.edit(ObjectKey(.node, name: "n2"), ["spec", "taints"], taints)
    let ssd: JSONValue = ["nodeSelector": ["disk": "ssd"]]
    scene.run(podObject("p", spec: ssd), podObject("huge", requests: ["cpu": "5"], spec: ssd))
    #expect(scene.why(.pod, "p").hasSuffix("; it would fit if you add the label disk=ssd to n1."))
    #expect(scene.why(.pod, "huge").hasSuffix("no single change was found that would make it fit."))
    scene.world.edit(ObjectKey(.node, name: "n2"), ["metadata", "labels", "disk"], "ssd")
    #expect(
      scene.why(.pod, "p").hasSuffix(
        "disk=ssd to n1, or if you tolerate the taint gpu or remove it from n2."))
  }

  @Test mutating func `why names a missing label but does not suggest changing host properties`() {
    scene.run(podObject("p", spec: ["nodeSelector": ["kubernetes.io/arch": "arm64"]]))
    #expect(
      scene.why(.pod, "p") == """
        pod/p is Pending because it does not fit on any of the 2 nodes: 2 nodes have no label \
        kubernetes.io/arch=arm64; no single change was found that would make it fit.
        """)
  }

  @Test mutating func `why suggests a fix for a pod group only if the whole group would fit`() {
    let labels: JSONValue = [
      "pod-group.scheduling.sigs.k8s.io/name": "g",
      "pod-group.scheduling.sigs.k8s.io/min-available": "2",
    ]
    for name in ["n1", "n2"] {
      scene.world.edit(ObjectKey(.node, name: name), ["spec", "unschedulable"], true)
    }
    for name in ["a", "b"] {
      scene.run(podObject(name, requests: ["cpu": "3"], meta: ["labels": labels]))
    }
    #expect(
      scene.why(.pod, "a").hasSuffix("cordoned; free up capacity for 2 more pods of the group."))
    scene.world.edit(ObjectKey(.node, name: "n1"), ["spec", "unschedulable"], false)
    #expect(
      scene.why(.pod, "a").contains("needs 2 pods scheduled together, but there is room for only 1")
    )
    #expect(scene.why(.pod, "a").hasSuffix("a request of 1 cpu, or if you uncordon n2."))
    let odd = labels.setting(["pod-group.scheduling.sigs.k8s.io/min-available"], "two")
    scene.run(podObject("c", meta: ["labels": odd]))
    #expect(scene.why(.pod, "c").contains("min-available of pod group g must be an integer"))
  }

  @Test mutating func `why explains a rollout that is blocked by its own old pods`() {
    scene.run(WhyScene.workload(.deployment, "web", replicas: 2, cpu: "3"))
    let key = StorageScene.key(.deployment, "web")
    scene.world.edit(key, ["spec", "template", "metadata", "annotations"], ["a": "b"])
    scene.run()
    #expect(
      scene.why(.deployment, "web")
        .contains(
          "it would fit if a larger maxUnavailable allowed deployment/web to stop 1 old pod first"))
  }

  @Test mutating func `why explains a volume that no node can access`() {
    let zone: JSONValue = ["key": "zone", "operator": "In", "values": ["a"]]
    let affinity: JSONValue = ["required": ["nodeSelectorTerms": [["matchExpressions": [zone]]]]]
    scene.run(
      StorageScene.volume("v", "1Gi", ["nodeAffinity": affinity]),
      StorageScene.claim("data", ["storageClassName": "manual"]), StorageScene.pod())
    #expect(
      scene.why(.pod, "p")
        .hasSuffix("of persistentvolume/v; it would fit if you add the label zone=a to n1."))
  }

  @Test mutating func `why offers to move the volume of a cordoned node`() {
    let node: JSONValue = ["key": "kubernetes.io/hostname", "operator": "In", "values": ["n1"]]
    let affinity: JSONValue = ["required": ["nodeSelectorTerms": [["matchExpressions": [node]]]]]
    scene.world.edit(ObjectKey(.node, name: "n1"), ["spec", "unschedulable"], true)
    scene.run(
      StorageScene.volume("v", "1Gi", ["nodeAffinity": affinity]),
      StorageScene.claim("data", ["storageClassName": "manual"]), StorageScene.pod())
    #expect(
      scene.why(.pod, "p").contains(
        "uncordon n1 or move its data with 'keelson hosts move-claim default/data"))
  }

  @Test mutating func `why names the obstacle of an unused claim that no pod can get`() {
    scene.run(
      StorageScene.storageClass("own"),
      StorageScene.claim("data", ["storageClassName": "own", "accessModes": ["ReadWriteMany"]]))
    let sentence = scene.why(.persistentVolumeClaim, "data")
    #expect(
      sentence.contains("accessible from one node only") && !sentence.contains("create a pod"))
  }

  @Test mutating func `why explains a pending resize`() {
    scene.run(
      StorageScene.storageClass(
        "manual",
        ["provisioner": "other", "volumeBindingMode": "Immediate", "allowVolumeExpansion": true]),
      StorageScene.volume("v"), StorageScene.claim("data", ["storageClassName": "manual"]))
    scene.world.edit(
      StorageScene.key(.persistentVolumeClaim, "data"),
      ["spec", "resources", "requests", "storage"], "2Gi")
    #expect(scene.why(.persistentVolumeClaim, "data").contains("has not been resized to 2Gi"))
  }

  @Test mutating func `why explains a topology spread constraint that counts a tainted node`() {
    let taints: JSONValue = [["key": "control", "effect": "NoSchedule"]]
    scene.world.edit(ObjectKey(.node, name: "n2"), ["spec", "taints"], taints)
    scene.run()
    let constraint: JSONValue = [
      "maxSkew": 1, "topologyKey": "kubernetes.io/hostname", "whenUnsatisfiable": "DoNotSchedule",
      "labelSelector": ["matchLabels": ["app": "web"]],
    ]
    let path = ["spec", "template", "spec", "topologySpreadConstraints"]
    scene.run(WhyScene.workload(.deployment, "web", replicas: 2).setting(path, [constraint]))
    #expect(scene.why(.deployment, "web").contains("it would fit with nodeTaintsPolicy: Honor"))
  }

  @Test mutating func `why explains an image that cannot be pulled`() {
    scene.run(WhyScene.workload(.deployment, "web"))
    let message = #"Back-off pulling image "a:1": ErrImagePull: manifest unknown"#
    scene.report(
      scene.newestPod, phase: "Pending",
      ["state": ["waiting": ["reason": "ImagePullBackOff", "message": .string(message)]]])
    #expect(
      scene.why(.deployment, "web") == """
        deployment/web has 0 of 1 pod available because pod/\(scene.newestPod) is Pending: the \
        image a:1 cannot be pulled: manifest unknown; check the image name, the registry and the \
        pod's imagePullSecrets.
        """)
  }

  @Test mutating func `why explains a crash-looping pod in every container state`() {
    scene.run(podObject("p"))
    let exit: JSONValue = ["terminated": ["exitCode": 3, "reason": "Error"]]
    for state in [["waiting": ["reason": "CrashLoopBackOff"]], ["running": [:]], exit] {
      scene.report("p", phase: "Running", ["state": state, "lastState": exit, "restartCount": 7])
      #expect(
        scene.why(.pod, "p") == """
          pod/p is not ready because container c keeps exiting: after 7 restarts it exited with \
          code 3; run 'keelson logs p -c c'.
          """)
    }
  }

  @Test mutating func `why explains an exhausted quota`() {
    scene.run(StorageScene.manifest(.resourceQuota, "small", ["spec": ["hard": ["cpu": "1"]]]))
    scene.run(WhyScene.workload(.deployment, "web", replicas: 5, cpu: "400m"))
    #expect(
      scene.why(.deployment, "web") == """
        deployment/web has 2 of 5 pods available because resourcequota/small does not allow \
        another pod: cpu usage is 800m of 1; raise the quota to cpu=2.
        """)
  }

  @Test mutating func `why explains a deletion that is blocked by a finalizer`() {
    let manifest: JSONValue = [
      "apiVersion": "v1", "kind": "ConfigMap",
      "metadata": ["name": "c", "namespace": "shop", "finalizers": ["example.com/backup"]],
    ]
    scene.run(["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": "shop"]], manifest)
    scene.world.delete(ObjectKey(.namespace, name: "shop"))
    scene.run()
    scene.world.advanceTime(seconds: 7200)
    #expect(
      scene.why(.namespace, "shop") == """
        namespace/shop has been terminating for 120m because configmap/c has been terminating for \
        120m: the finalizer example.com/backup is still set: no controller for example.com has \
        removed it; start that controller, or skip the cleanup with: kubectl patch -n shop \
        configmap/c --type=json -p '[{"op":"remove","path":"/metadata/finalizers/0"}]'.
        """)
  }

  @Test func `why names the field manager that added a finalizer`() {
    let fields: JSONValue = ["f:metadata": ["f:finalizers": [#"v:"a.io/b""#: [:]]]]
    let meta: JSONValue = [
      "deletionTimestamp": "2026-09-21T14:13:20Z", "finalizers": ["a.io/b"],
      "managedFields": [["manager": "widget-operator", "fieldsV1": fields]],
    ]
    let explainer = ObjectStatusExplainer(scene.world.store, elected: [], now: scene.world.now)
    #expect(
      explainer.explain(StoredObject.of(podObject("p", meta: meta))).sentence
        .contains(
          "its controller widget-operator has not removed it, and no pod with that name is running")
    )
  }

  @Test mutating func `why explains a failed Job`() {
    scene.run(WhyScene.workload(.job, "sum"))
    #expect(
      scene.why(.job, "sum")
        == "job/sum has 0 of 1 completion because 1 pod is still running.")
    let pod = scene.newestPod
    scene.report(
      pod, phase: "Failed", ["state": ["terminated": ["exitCode": 137, "reason": "OOMKilled"]]])
    scene.run()
    #expect(
      scene.why(.job, "sum") == """
        job/sum has failed because it reached its backoffLimit (0): pod/\(pod) has failed: \
        container c was OOMKilled (out of memory); give it more memory.
        """)
  }

  @Test mutating func `why explains a pending claim and the pod that waits for it`() {
    scene.run()
    scene.run(
      StorageScene.claim("idle"), StorageScene.claim("data", ["storageClassName": "fast"]),
      StorageScene.pod())
    #expect(
      scene.why(.persistentVolumeClaim, "idle") == """
        persistentvolumeclaim/idle is Pending because its StorageClass waits for the first \
        consumer, and no pod uses the PVC; create a pod that uses it.
        """)
    #expect(
      scene.why(.pod, "p") == """
        pod/p is Pending because persistentvolumeclaim/data is Pending: the StorageClass fast does \
        not exist, and no available volume has that class; create the StorageClass, or recreate \
        the PVC with the class local-path.
        """)
  }

  @Test mutating func `why explains a pod whose claim names a volume of another class`() {
    scene.run(
      StorageScene.volume("v"), StorageScene.claim("data", ["volumeName": "v"]), StorageScene.pod())
    #expect(
      scene.why(.pod, "p").hasSuffix(#"recreate the PVC with storageClassName: "manual"."#))
  }

  @Test mutating func `why explains a topology spread over a label that no node has`() {
    let term: JSONValue = [
      "maxSkew": 1, "topologyKey": "rack", "whenUnsatisfiable": "DoNotSchedule",
    ]
    scene.run(podObject("p", spec: ["topologySpreadConstraints": [term]]))
    #expect(
      scene.why(.pod, "p").contains("no label rack (required by a topology spread constraint)"))
  }

  @Test mutating func `why explains a readiness probe that is still in its initial delay`() {
    let probe: JSONValue = ["tcpSocket": ["port": 80], "initialDelaySeconds": 180]
    scene.run(
      podObject("p", spec: ["containers": [["name": "c", "image": "i", "readinessProbe": probe]]]))
    scene.report("p", phase: "Running", ["ready": false, "state": ["running": [:]]])
    #expect(scene.why(.pod, "p").contains("readiness probe waits for initialDelaySeconds (180)"))
  }

  @Test mutating func `why explains a Service that matches no pod or no port`() {
    func service(_ name: String, app: JSONValue, port: JSONValue) -> JSONValue {
      let spec: JSONValue = [
        "clusterIP": "None", "selector": ["app": app], "ports": [["port": 80, "targetPort": port]],
      ]
      return StorageScene.manifest(.service, name, ["spec": spec])
    }
    scene.run(
      WhyScene.workload(.deployment, "webshop"), service("typo", app: "webshpo", port: 80),
      service("named", app: "webshop", port: "http"))
    #expect(
      scene.why(.service, "typo") == """
        service/typo has no ready endpoints because no pod in its namespace has the labels \
        app=webshpo; the selector would match pods with app=webshop.
        """)
    #expect(scene.why(.service, "named").contains("none of its pods has a port named http"))
  }

  @Test mutating func `why explains a scheduling gate, a resource claim and a missing scheduler`() {
    scene.run(
      podObject("gated", spec: ["schedulingGates": [["name": "a.io/wait"]]]),
      podObject("device", spec: ["resourceClaims": [["name": "gpu", "resourceClaimName": "gpu"]]]),
      podObject("other", spec: ["schedulerName": "volcano"]))
    #expect(scene.why(.pod, "gated").contains("because it has the scheduling gate a.io/wait;"))
    #expect(scene.why(.pod, "device").contains("resourceclaim \"gpu\" not found"))
    #expect(
      scene.why(.pod, "other").contains("because it requests the scheduler volcano, which has not"))
  }
}
