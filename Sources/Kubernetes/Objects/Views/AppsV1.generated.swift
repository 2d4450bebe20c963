// Written by schema/generate_views.py from schema/views.txt and schema/types.txt. Do not edit.
// swift-format-ignore-file

public import JSON

public enum AppsV1 {
  public struct ControllerRevision: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var data: JSONObject? { get { json[optionalObject: "data"] } set { json[optionalObject: "data"] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var revision: Int64 { get { json[int64: "revision", omitsEmpty: false] } set { json[int64: "revision", omitsEmpty: false] = newValue } }
  }

  public struct DaemonSet: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: AppsV1.DaemonSetSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
    public var status: AppsV1.DaemonSetStatus { get { .init(json[object: "status"]) } set { json[object: "status"] = newValue.json } }
  }

  public struct DaemonSetSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var minReadySeconds: Int64 { get { json[int32: "minReadySeconds"] } set { json[int32: "minReadySeconds"] = newValue } }
    public var revisionHistoryLimit: Int64? { get { json[optionalInt32: "revisionHistoryLimit"] } set { json[optionalInt32: "revisionHistoryLimit"] = newValue } }
    public var selector: MetaV1.LabelSelector? { get { json[optionalObject: "selector"].map { .init($0) } } set { json[optionalObject: "selector"] = newValue?.json } }
    public var template: CoreV1.PodTemplateSpec { get { .init(json[object: "template"]) } set { json[object: "template"] = newValue.json } }
    public var updateStrategy: AppsV1.DaemonSetUpdateStrategy { get { .init(json[object: "updateStrategy"]) } set { json[object: "updateStrategy"] = newValue.json } }
  }

  public struct DaemonSetStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var collisionCount: Int64? { get { json[optionalInt32: "collisionCount"] } set { json[optionalInt32: "collisionCount"] = newValue } }
    public var conditions: [AnyKind.Condition] { get { json[views: "conditions"] } set { json[views: "conditions"] = newValue } }
    public var currentNumberScheduled: Int64 { get { json[int32: "currentNumberScheduled", omitsEmpty: false] } set { json[int32: "currentNumberScheduled", omitsEmpty: false] = newValue } }
    public var desiredNumberScheduled: Int64 { get { json[int32: "desiredNumberScheduled", omitsEmpty: false] } set { json[int32: "desiredNumberScheduled", omitsEmpty: false] = newValue } }
    public var numberAvailable: Int64 { get { json[int32: "numberAvailable"] } set { json[int32: "numberAvailable"] = newValue } }
    public var numberMisscheduled: Int64 { get { json[int32: "numberMisscheduled", omitsEmpty: false] } set { json[int32: "numberMisscheduled", omitsEmpty: false] = newValue } }
    public var numberReady: Int64 { get { json[int32: "numberReady", omitsEmpty: false] } set { json[int32: "numberReady", omitsEmpty: false] = newValue } }
    public var numberUnavailable: Int64 { get { json[int32: "numberUnavailable"] } set { json[int32: "numberUnavailable"] = newValue } }
    public var observedGeneration: Int64 { get { json[int64: "observedGeneration"] } set { json[int64: "observedGeneration"] = newValue } }
    public var updatedNumberScheduled: Int64 { get { json[int32: "updatedNumberScheduled"] } set { json[int32: "updatedNumberScheduled"] = newValue } }
  }

  public struct DaemonSetUpdateStrategy: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var rollingUpdate: AppsV1.RollingUpdateDaemonSet? { get { json[optionalObject: "rollingUpdate"].map { .init($0) } } set { json[optionalObject: "rollingUpdate"] = newValue?.json } }
    public var type: String { get { json[string: "type"] } set { json[string: "type"] = newValue } }
  }

  public struct Deployment: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: AppsV1.DeploymentSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
    public var status: AppsV1.DeploymentStatus { get { .init(json[object: "status"]) } set { json[object: "status"] = newValue.json } }
  }

  public struct DeploymentSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var minReadySeconds: Int64 { get { json[int32: "minReadySeconds"] } set { json[int32: "minReadySeconds"] = newValue } }
    public var paused: Bool { get { json[bool: "paused"] } set { json[bool: "paused"] = newValue } }
    public var progressDeadlineSeconds: Int64? { get { json[optionalInt32: "progressDeadlineSeconds"] } set { json[optionalInt32: "progressDeadlineSeconds"] = newValue } }
    public var replicas: Int64? { get { json[optionalInt32: "replicas"] } set { json[optionalInt32: "replicas"] = newValue } }
    public var revisionHistoryLimit: Int64? { get { json[optionalInt32: "revisionHistoryLimit"] } set { json[optionalInt32: "revisionHistoryLimit"] = newValue } }
    public var selector: MetaV1.LabelSelector? { get { json[optionalObject: "selector"].map { .init($0) } } set { json[optionalObject: "selector"] = newValue?.json } }
    public var strategy: AppsV1.DeploymentStrategy { get { .init(json[object: "strategy"]) } set { json[object: "strategy"] = newValue.json } }
    public var template: CoreV1.PodTemplateSpec { get { .init(json[object: "template"]) } set { json[object: "template"] = newValue.json } }
  }

  public struct DeploymentStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var availableReplicas: Int64 { get { json[int32: "availableReplicas"] } set { json[int32: "availableReplicas"] = newValue } }
    public var collisionCount: Int64? { get { json[optionalInt32: "collisionCount"] } set { json[optionalInt32: "collisionCount"] = newValue } }
    public var conditions: [AnyKind.Condition] { get { json[views: "conditions"] } set { json[views: "conditions"] = newValue } }
    public var observedGeneration: Int64 { get { json[int64: "observedGeneration"] } set { json[int64: "observedGeneration"] = newValue } }
    public var readyReplicas: Int64 { get { json[int32: "readyReplicas"] } set { json[int32: "readyReplicas"] = newValue } }
    public var replicas: Int64 { get { json[int32: "replicas"] } set { json[int32: "replicas"] = newValue } }
    public var terminatingReplicas: Int64? { get { json[optionalInt32: "terminatingReplicas"] } set { json[optionalInt32: "terminatingReplicas"] = newValue } }
    public var unavailableReplicas: Int64 { get { json[int32: "unavailableReplicas"] } set { json[int32: "unavailableReplicas"] = newValue } }
    public var updatedReplicas: Int64 { get { json[int32: "updatedReplicas"] } set { json[int32: "updatedReplicas"] = newValue } }
  }

  public struct DeploymentStrategy: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var rollingUpdate: AppsV1.RollingUpdateDeployment? { get { json[optionalObject: "rollingUpdate"].map { .init($0) } } set { json[optionalObject: "rollingUpdate"] = newValue?.json } }
    public var type: String { get { json[string: "type"] } set { json[string: "type"] = newValue } }
  }

  public struct ReplicaSet: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: AppsV1.ReplicaSetSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
    public var status: AppsV1.ReplicaSetStatus { get { .init(json[object: "status"]) } set { json[object: "status"] = newValue.json } }
  }

  public struct ReplicaSetSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var minReadySeconds: Int64 { get { json[int32: "minReadySeconds"] } set { json[int32: "minReadySeconds"] = newValue } }
    public var replicas: Int64? { get { json[optionalInt32: "replicas"] } set { json[optionalInt32: "replicas"] = newValue } }
    public var selector: MetaV1.LabelSelector? { get { json[optionalObject: "selector"].map { .init($0) } } set { json[optionalObject: "selector"] = newValue?.json } }
    public var template: CoreV1.PodTemplateSpec { get { .init(json[object: "template"]) } set { json[object: "template"] = newValue.json } }
  }

  public struct ReplicaSetStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var availableReplicas: Int64 { get { json[int32: "availableReplicas"] } set { json[int32: "availableReplicas"] = newValue } }
    public var conditions: [AnyKind.Condition] { get { json[views: "conditions"] } set { json[views: "conditions"] = newValue } }
    public var fullyLabeledReplicas: Int64 { get { json[int32: "fullyLabeledReplicas"] } set { json[int32: "fullyLabeledReplicas"] = newValue } }
    public var observedGeneration: Int64 { get { json[int64: "observedGeneration"] } set { json[int64: "observedGeneration"] = newValue } }
    public var readyReplicas: Int64 { get { json[int32: "readyReplicas"] } set { json[int32: "readyReplicas"] = newValue } }
    public var replicas: Int64 { get { json[int32: "replicas", omitsEmpty: false] } set { json[int32: "replicas", omitsEmpty: false] = newValue } }
    public var terminatingReplicas: Int64? { get { json[optionalInt32: "terminatingReplicas"] } set { json[optionalInt32: "terminatingReplicas"] = newValue } }
  }

  public struct RollingUpdateDaemonSet: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var maxSurge: IntOrString? { get { json[intOrString: "maxSurge"] } set { json[intOrString: "maxSurge"] = newValue } }
    public var maxUnavailable: IntOrString? { get { json[intOrString: "maxUnavailable"] } set { json[intOrString: "maxUnavailable"] = newValue } }
  }

  public struct RollingUpdateDeployment: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var maxSurge: IntOrString? { get { json[intOrString: "maxSurge"] } set { json[intOrString: "maxSurge"] = newValue } }
    public var maxUnavailable: IntOrString? { get { json[intOrString: "maxUnavailable"] } set { json[intOrString: "maxUnavailable"] = newValue } }
  }

  public struct RollingUpdateStatefulSetStrategy: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var maxUnavailable: IntOrString? { get { json[intOrString: "maxUnavailable"] } set { json[intOrString: "maxUnavailable"] = newValue } }
    public var partition: Int64? { get { json[optionalInt32: "partition"] } set { json[optionalInt32: "partition"] = newValue } }
  }

  public struct StatefulSet: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: AppsV1.StatefulSetSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
    public var status: AppsV1.StatefulSetStatus { get { .init(json[object: "status"]) } set { json[object: "status"] = newValue.json } }
  }

  public struct StatefulSetOrdinals: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var start: Int64 { get { json[int32: "start", omitsEmpty: false] } set { json[int32: "start", omitsEmpty: false] = newValue } }
  }

  public struct StatefulSetPersistentVolumeClaimRetentionPolicy: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var whenDeleted: String { get { json[string: "whenDeleted"] } set { json[string: "whenDeleted"] = newValue } }
    public var whenScaled: String { get { json[string: "whenScaled"] } set { json[string: "whenScaled"] = newValue } }
  }

  public struct StatefulSetSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var minReadySeconds: Int64 { get { json[int32: "minReadySeconds"] } set { json[int32: "minReadySeconds"] = newValue } }
    public var ordinals: AppsV1.StatefulSetOrdinals? { get { json[optionalObject: "ordinals"].map { .init($0) } } set { json[optionalObject: "ordinals"] = newValue?.json } }
    public var persistentVolumeClaimRetentionPolicy: AppsV1.StatefulSetPersistentVolumeClaimRetentionPolicy? { get { json[optionalObject: "persistentVolumeClaimRetentionPolicy"].map { .init($0) } } set { json[optionalObject: "persistentVolumeClaimRetentionPolicy"] = newValue?.json } }
    public var podManagementPolicy: String { get { json[string: "podManagementPolicy"] } set { json[string: "podManagementPolicy"] = newValue } }
    public var replicas: Int64? { get { json[optionalInt32: "replicas"] } set { json[optionalInt32: "replicas"] = newValue } }
    public var revisionHistoryLimit: Int64? { get { json[optionalInt32: "revisionHistoryLimit"] } set { json[optionalInt32: "revisionHistoryLimit"] = newValue } }
    public var selector: MetaV1.LabelSelector? { get { json[optionalObject: "selector"].map { .init($0) } } set { json[optionalObject: "selector"] = newValue?.json } }
    public var serviceName: String { get { json[string: "serviceName", omitsEmpty: false] } set { json[string: "serviceName", omitsEmpty: false] = newValue } }
    public var template: CoreV1.PodTemplateSpec { get { .init(json[object: "template"]) } set { json[object: "template"] = newValue.json } }
    public var updateStrategy: AppsV1.StatefulSetUpdateStrategy { get { .init(json[object: "updateStrategy"]) } set { json[object: "updateStrategy"] = newValue.json } }
    public var volumeClaimTemplates: [CoreV1.PersistentVolumeClaim] { get { json[views: "volumeClaimTemplates"] } set { json[views: "volumeClaimTemplates"] = newValue } }
  }

  public struct StatefulSetStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var availableReplicas: Int64 { get { json[int32: "availableReplicas", omitsEmpty: false] } set { json[int32: "availableReplicas", omitsEmpty: false] = newValue } }
    public var collisionCount: Int64? { get { json[optionalInt32: "collisionCount"] } set { json[optionalInt32: "collisionCount"] = newValue } }
    public var conditions: [AnyKind.Condition] { get { json[views: "conditions"] } set { json[views: "conditions"] = newValue } }
    public var currentReplicas: Int64 { get { json[int32: "currentReplicas"] } set { json[int32: "currentReplicas"] = newValue } }
    public var currentRevision: String { get { json[string: "currentRevision"] } set { json[string: "currentRevision"] = newValue } }
    public var observedGeneration: Int64 { get { json[int64: "observedGeneration"] } set { json[int64: "observedGeneration"] = newValue } }
    public var readyReplicas: Int64 { get { json[int32: "readyReplicas"] } set { json[int32: "readyReplicas"] = newValue } }
    public var replicas: Int64 { get { json[int32: "replicas", omitsEmpty: false] } set { json[int32: "replicas", omitsEmpty: false] = newValue } }
    public var updateRevision: String { get { json[string: "updateRevision"] } set { json[string: "updateRevision"] = newValue } }
    public var updatedReplicas: Int64 { get { json[int32: "updatedReplicas"] } set { json[int32: "updatedReplicas"] = newValue } }
  }

  public struct StatefulSetUpdateStrategy: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var rollingUpdate: AppsV1.RollingUpdateStatefulSetStrategy? { get { json[optionalObject: "rollingUpdate"].map { .init($0) } } set { json[optionalObject: "rollingUpdate"] = newValue?.json } }
    public var type: String { get { json[string: "type"] } set { json[string: "type"] = newValue } }
  }
}
