import JSON
import Objects

extension KindRules {
  static let workloads: [Kind: KindRules] = [
    .daemonSet: daemonSet, .statefulSet: statefulSet,
    .replicationController: replicationController, .podTemplate: podTemplate,
    .controllerRevision: controllerRevision, .job: job, .cronJob: cronJob,
    .horizontalPodAutoscaler: horizontalPodAutoscaler, .podDisruptionBudget: podDisruptionBudget,
    .persistentVolumeClaim: persistentVolumeClaim, .persistentVolume: persistentVolume,
    .storageClass: storageClass, .csiDriver: csiDriver, .csiNode: csiNode,
    .volumeAttachment: volumeAttachment, .csiStorageCapacity: csiStorageCapacity,
    .volumeAttributesClass: volumeAttributesClass,
  ]

  // MARK: - Workloads

  private static let daemonSet = KindRules(
    countsGenerations: true, defaults: Defaults.defaultDaemonSet,
    admission: BuiltInAdmission.admitNewDaemonSet,
    beforeUpdate: BuiltInAdmission.admitDaemonSetUpdate,
    newStatus: {
      $0["status"] = [
        "currentNumberScheduled": 0, "numberMisscheduled": 0, "desiredNumberScheduled": 0,
        "numberReady": 0,
      ]
    }, content: { $0.validateDaemonSet($1) },
    update: { $0.validateImmutableSelector($1, replacing: $2) },
    status: { $0.validateDaemonSetStatus($1) })

  private static let statefulSet = KindRules(
    countsGenerations: true, defaults: Defaults.defaultStatefulSet,
    newStatus: { $0["status"] = ["replicas": 0, "availableReplicas": 0] },
    content: { $0.validateStatefulSet($1) },
    update: { $0.validateStatefulSetUpdate($1, replacing: $2) },
    status: { $0.validateStatefulSetStatus($1) })

  private static let replicationController = KindRules(
    countsGenerations: true, defaults: Defaults.defaultReplicationController,
    newStatus: { $0["status"] = ["replicas": 0] },
    content: { $0.validateReplicationController($1) },
    status: {
      $0.validateWorkloadStatus(
        $1, counters: ["replicas", "fullyLabeledReplicas", "readyReplicas", "availableReplicas"])
    })

  private static let podTemplate = KindRules(
    countsGenerations: true, defaults: Defaults.defaultPodTemplate,
    content: { $0.validatePodTemplateObject($1) })

  private static let controllerRevision = KindRules(
    content: { $0.validateControllerRevision($1) },
    update: { $0.validateControllerRevisionUpdate($1, replacing: $2) })

  private static let job = KindRules(
    countsGenerations: true, defaults: Defaults.defaultJob,
    completion: { BuiltInAdmission.generateJobSelector(&$0[as: BatchV1.Job.self]) },
    newStatus: { $0["status"] = .object(JSONObject()) }, content: { $0.validateJob($1) },
    newContent: { $0.validateNewJob($1) }, update: { $0.validateJobUpdate($1, replacing: $2) },
    status: { $0.validateJobStatus($1) })

  private static let cronJob = KindRules(
    countsGenerations: true, defaults: Defaults.defaultCronJob,
    newStatus: { $0["status"] = .object(JSONObject()) },
    content: { $0.validateCronJob($1) }, newContent: { $0.validateNewCronJob($1) })

  // MARK: - Scaling and policy

  private static let horizontalPodAutoscaler = KindRules(
    defaults: Defaults.defaultHorizontalPodAutoscaler,
    newStatus: { $0["status"] = ["desiredReplicas": 0, "currentMetrics": nil] },
    content: { $0.validateHorizontalPodAutoscaler($1) },
    status: {
      $0.validateNonnegative("currentReplicas", of: $1)
      $0.validateNonnegative("desiredReplicas", of: $1)
    })

  private static let podDisruptionBudget = KindRules(
    countsGenerations: true,
    newStatus: {
      $0["status"] = [
        "disruptionsAllowed": 0, "currentHealthy": 0, "desiredHealthy": 0, "expectedPods": 0,
      ]
    }, content: { $0.validatePodDisruptionBudget($1) }, status: { $0.validateDisruptionStatus($1) })

  // MARK: - Storage

  private static let persistentVolumeClaim = KindRules(
    defaults: Defaults.defaultPersistentVolumeClaim,
    admission: { BuiltInAdmission.addProtectionFinalizer(&$0, by: "kubernetes.io/pvc-protection") },
    clusterAdmission: BuiltInAdmission.setDefaultStorageClass,
    newStatus: { $0["status"] = ["phase": "Pending"] },
    content: { $0.validatePersistentVolumeClaim($1) },
    update: { $0.validateClaimUpdate($1, replacing: $2) })

  private static let persistentVolume = KindRules(
    defaults: Defaults.defaultPersistentVolume,
    admission: { BuiltInAdmission.addProtectionFinalizer(&$0, by: "kubernetes.io/pv-protection") },
    newStatus: { volume in
      volume[as: CoreV1.PersistentVolume.self].status = .init { [volume] in
        ($0.phase, $0.lastPhaseTransitionTime) = ("Pending", volume.metadata.creationTimestamp)
      }
    }, content: { $0.validatePersistentVolume($1) },
    update: { $0.validatePersistentVolumeUpdate($1, replacing: $2) })

  private static let storageClass = KindRules(
    defaults: { ConstantDefaults.storageClass.apply(to: &$0) },
    content: { $0.validateStorageClass($1) },
    update: { $0.validateStorageClassUpdate($1, replacing: $2) })

  private static let volumeAttributesClass = KindRules(
    admission: { BuiltInAdmission.addProtectionFinalizer(&$0, by: "kubernetes.io/vac-protection") },
    content: { $0.validateVolumeAttributesClass($1) },
    update: { $0.validateVolumeAttributesClassUpdate($1, replacing: $2) })

  private static let csiDriver = KindRules(
    defaults: { driver in
      if driver["spec"]?["volumeLifecycleModes"] == [] {
        driver.editMember("spec") { $0["volumeLifecycleModes"] = nil }
      }
      ConstantDefaults.csiDriver.apply(to: &driver)
    }, content: { $0.validateCSIDriver($1) },
    update: { $0.validateCSIDriverUpdate($1, replacing: $2) })

  private static let csiNode = KindRules(
    defaults: { node in
      Defaults.editMember("spec", of: &node) { spec in
        guard spec["drivers"]?.array?.isEmpty ?? (spec["drivers"] == nil) else { return false }
        spec["drivers"] = .null
        return true
      }
    }, content: { $0.validateCSINode($1) })

  private static let volumeAttachment = KindRules(
    newStatus: { $0["status"] = ["attached": false] }, content: { $0.validateVolumeAttachment($1) },
    update: { $0.validateVolumeAttachmentUpdate($1, replacing: $2) })

  private static let csiStorageCapacity = KindRules(
    content: { $0.validateCSIStorageCapacity($1) },
    update: { $0.validateCSIStorageCapacityUpdate($1, replacing: $2) })
}
