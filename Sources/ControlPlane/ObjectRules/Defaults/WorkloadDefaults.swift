import JSON
import Objects
import ReconcilerKit

/// The constant defaults of the workload kinds other than Deployments and ReplicaSets.
extension ConstantDefaults {
  private static let template = """
    spec.template = {}
    spec.template.metadata = {}
    spec.template.spec = {}

    """

  static let daemonSet = DefaultsTree(
    "spec = {}\n" + template + """
      spec.updateStrategy = {}
      spec.updateStrategy.type = "RollingUpdate"
      spec.revisionHistoryLimit = 10
      """)

  static let daemonSetRolling = DefaultsTree(
    """
    rollingUpdate = {}
    rollingUpdate.maxUnavailable = 1
    rollingUpdate.maxSurge = 0
    """)

  static let statefulSet = DefaultsTree(
    "spec = {}\nspec.replicas = 1\n" + template + """
      spec.podManagementPolicy = "OrderedReady"
      spec.updateStrategy = {}
      spec.updateStrategy.type = "RollingUpdate"
      spec.revisionHistoryLimit = 10
      spec.persistentVolumeClaimRetentionPolicy = {}
      spec.persistentVolumeClaimRetentionPolicy.whenDeleted = "Retain"
      spec.persistentVolumeClaimRetentionPolicy.whenScaled = "Retain"
      spec.volumeClaimTemplates[].kind = "PersistentVolumeClaim"
      spec.volumeClaimTemplates[].apiVersion = "v1"
      spec.volumeClaimTemplates[].metadata = {}
      spec.volumeClaimTemplates[].spec = {}
      spec.volumeClaimTemplates[].spec.volumeMode = "Filesystem"
      spec.volumeClaimTemplates[].status = {}
      spec.volumeClaimTemplates[].status.phase = "Pending"
      """)

  static let statefulSetRolling = DefaultsTree(
    """
    rollingUpdate = {}
    rollingUpdate.partition = 0
    """)

  static let replicationController = DefaultsTree(
    """
    spec = {}
    spec.replicas = 1
    spec.template.metadata = {}
    spec.template.spec = {}
    """)

  static let podTemplate = DefaultsTree(
    """
    template = {}
    template.metadata = {}
    template.spec = {}
    """)

  static let job = DefaultsTree(
    "spec = {}\n" + template + """
      spec.completionMode = "NonIndexed"
      spec.suspend = false
      spec.manualSelector = false
      spec.podFailurePolicy.rules[].onPodConditions[].status = "True"
      """)

  static let cronJob = DefaultsTree(
    """
    spec = {}
    spec.concurrencyPolicy = "Allow"
    spec.suspend = false
    spec.jobTemplate = {}
    spec.jobTemplate.metadata = {}
    spec.jobTemplate.spec = {}
    spec.jobTemplate.spec.template = {}
    spec.jobTemplate.spec.template.metadata = {}
    spec.jobTemplate.spec.template.spec = {}
    spec.jobTemplate.spec.podFailurePolicy.rules[].onPodConditions[].status = "True"
    spec.successfulJobsHistoryLimit = 3
    spec.failedJobsHistoryLimit = 1
    """)

  static let horizontalPodAutoscaler = DefaultsTree(
    """
    spec = {}
    spec.minReplicas = 1
    """)
}

/// The workload defaults that depend on other fields.
extension Defaults {
  static func defaultDaemonSet(_ object: inout JSONObject) {
    ConstantDefaults.daemonSet.apply(to: &object)
    defaultRollingUpdate("updateStrategy", of: &object, ConstantDefaults.daemonSetRolling)
    defaultTemplate(of: &object)
  }

  static func defaultStatefulSet(_ object: inout JSONObject) {
    let strategy = AppsV1.StatefulSet(object).spec.updateStrategy
    ConstantDefaults.statefulSet.apply(to: &object)
    // Unlike other workloads, a StatefulSet with an explicit strategy type gets no default
    // `rollingUpdate`.
    if strategy.type.isEmpty || strategy.rollingUpdate != nil {
      defaultRollingUpdate("updateStrategy", of: &object, ConstantDefaults.statefulSetRolling)
    }
    defaultTemplate(of: &object)
  }

  static func defaultRollingUpdate(
    _ field: String, of object: inout JSONObject, _ rows: DefaultsTree
  ) {
    editMember("spec", of: &object) { spec in
      editMember(field, of: &spec) { strategy in
        strategy["type"] == "RollingUpdate" && rows.apply(to: &strategy)
      }
    }
  }

  /// A ReplicationController's selector and labels default to its template's labels.
  static func defaultReplicationController(_ object: inout JSONObject) {
    ConstantDefaults.replicationController.apply(to: &object)
    let labels = AnyKind.Workload(object).spec.template.metadata.labels
    if !labels.isEmpty {
      if object["spec"]?["selector"]?.object?.isEmpty ?? true {
        object.editMember("spec") { $0["selector"] = labels.value }
      }
      if object.metadata.labels.isEmpty { object.metadata.labels = labels }
    }
    defaultTemplate(of: &object)
  }

  static func defaultPodTemplate(_ object: inout JSONObject) {
    ConstantDefaults.podTemplate.apply(to: &object)
    _ = defaultTemplateInSpec(&object)
  }

  // MARK: - Jobs

  static func defaultJob(_ object: inout JSONObject) {
    ConstantDefaults.job.apply(to: &object)
    setJobCounts(&object[as: BatchV1.Job.self].spec)
    defaultTemplate(of: &object)
  }

  /// Sets the default counts. Without `completions` and `parallelism`, a Job runs one pod.
  private static func setJobCounts(_ spec: inout BatchV1.JobSpec) {
    if spec.parallelism == nil {
      if spec.completions == nil { spec.completions = 1 }
      spec.parallelism = 1
    }
    if spec.backoffLimit == nil {
      spec.backoffLimit = spec.backoffLimitPerIndex == nil ? 6 : Int64(Int32.max)
    }
    if spec.podReplacementPolicy == nil {
      spec.podReplacementPolicy = spec.podFailurePolicy == nil ? "TerminatingOrFailed" : "Failed"
    }
  }

  static func defaultCronJob(_ object: inout JSONObject) {
    ConstantDefaults.cronJob.apply(to: &object)
    editMember("spec", of: &object) { spec in
      editMember("jobTemplate", of: &spec) { jobs in
        editMember("spec", of: &jobs, defaultTemplateInSpec)
      }
    }
  }

  // MARK: - Autoscaling

  static func defaultHorizontalPodAutoscaler(_ object: inout JSONObject) {
    ConstantDefaults.horizontalPodAutoscaler.apply(to: &object)
    editMember("spec", of: &object) { spec in
      var isChanged = false
      if (spec["metrics"]?.array ?? []).isEmpty {
        spec["metrics"] = averageCPU
        isChanged = true
      }
      let isFilled = editMember("behavior", of: &spec) { behavior in
        let isUp = defaultScalingRules("scaleUp", of: &behavior, scaleUpDefaults)
        return defaultScalingRules("scaleDown", of: &behavior, scaleDownDefaults) || isUp
      }
      return isFilled || isChanged
    }
  }

  private static let averageCPU: JSONValue = [
    [
      "type": "Resource",
      "resource": ["name": "cpu", "target": ["type": "Utilization", "averageUtilization": 80]],
    ]
  ]

  private static let scaleUpDefaults: JSONObject = JSONObject([
    .init(name: "stabilizationWindowSeconds", value: 0), .init(name: "selectPolicy", value: "Max"),
    .init(
      name: "policies",
      value: [
        ["type": "Pods", "value": 4, "periodSeconds": 15],
        ["type": "Percent", "value": 100, "periodSeconds": 15],
      ]),
  ])

  private static let scaleDownDefaults: JSONObject = JSONObject([
    .init(name: "selectPolicy", value: "Max"),
    .init(
      name: "policies", value: [["type": "Percent", "value": 100, "periodSeconds": 15]]),
  ])

  private static func defaultScalingRules(
    _ field: String, of behavior: inout JSONObject, _ defaults: JSONObject
  ) -> Bool {
    var rules = behavior[field]?.object ?? JSONObject()
    for member in defaults.members where rules[member.name] == nil || rules[member.name] == .null {
      rules[member.name] = member.value
    }
    guard behavior[field]?.object != rules else { return false }
    behavior[field] = .object(rules)
    return true
  }
}

extension BuiltInAdmission {
  private static let templateGeneration = "deprecated.daemonset.template.generation"

  /// Sets the template generation annotation of a new DaemonSet, which clients before apps/v1 read.
  static func admitNewDaemonSet(_ object: inout JSONObject) {
    object.metadata.annotations[templateGeneration] = "1"
  }

  static func admitDaemonSetUpdate(_ object: inout JSONObject, _ old: JSONObject) {
    let number = old.metadata.annotations[templateGeneration].flatMap { Int64($0) } ?? 1
    let isChanged = AppsV1.DaemonSet(object).spec.template != AppsV1.DaemonSet(old).spec.template
    let next = number.addingReportingOverflow(isChanged ? 1 : 0).partialValue
    object.metadata.annotations[templateGeneration] = "\(next)"
  }

  /// Generates a new Job's selector and template labels from its UID, unless `manualSelector` is
  /// set.
  static func generateJobSelector(_ job: inout BatchV1.Job) {
    let (uid, name) = (job.metadata.uid, job.metadata.name)
    var labels = job.spec.template.metadata.labels
    if job.spec.manualSelector != true {
      for label in JobLabels.uids where labels[label] == nil { labels[label] = uid }
      for label in JobLabels.names where labels[label] == nil { labels[label] = name }
      job.spec.template.metadata.labels = labels
      var selector = job.spec.selector ?? .empty
      if JobLabels.uids.allSatisfy({ selector.matchLabels[$0] == nil }) {
        selector.matchLabels[JobLabels.uids[0]] = uid
      }
      job.spec.selector = selector
    }
    // A name that is too long for a label is rejected by the template's validation.
    if !labels.isEmpty, name.utf8.count <= 63, job.metadata.labels.isEmpty {
      job.metadata.labels = labels
    }
  }
}
