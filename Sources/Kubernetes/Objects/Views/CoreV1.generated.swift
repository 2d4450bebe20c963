// Written by schema/generate_views.py from schema/views.txt and schema/types.txt. Do not edit.
// swift-format-ignore-file

public import Base
public import JSON

public enum CoreV1 {
  public struct Affinity: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var nodeAffinity: CoreV1.NodeAffinity? { get { json[optionalObject: "nodeAffinity"].map { .init($0) } } set { json[optionalObject: "nodeAffinity"] = newValue?.json } }
    public var podAffinity: CoreV1.PodAffinity? { get { json[optionalObject: "podAffinity"].map { .init($0) } } set { json[optionalObject: "podAffinity"] = newValue?.json } }
    public var podAntiAffinity: CoreV1.PodAntiAffinity? { get { json[optionalObject: "podAntiAffinity"].map { .init($0) } } set { json[optionalObject: "podAntiAffinity"] = newValue?.json } }
  }

  public struct AppArmorProfile: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var localhostProfile: String? { get { json[optionalString: "localhostProfile"] } set { json[optionalString: "localhostProfile"] = newValue } }
    public var type: String { get { json[string: "type", omitsEmpty: false] } set { json[string: "type", omitsEmpty: false] = newValue } }
  }

  public struct AttachedVolume: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var devicePath: String { get { json[string: "devicePath", omitsEmpty: false] } set { json[string: "devicePath", omitsEmpty: false] = newValue } }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
  }

  public struct CSIPersistentVolumeSource: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var controllerExpandSecretRef: CoreV1.SecretReference? { get { json[optionalObject: "controllerExpandSecretRef"].map { .init($0) } } set { json[optionalObject: "controllerExpandSecretRef"] = newValue?.json } }
    public var controllerPublishSecretRef: CoreV1.SecretReference? { get { json[optionalObject: "controllerPublishSecretRef"].map { .init($0) } } set { json[optionalObject: "controllerPublishSecretRef"] = newValue?.json } }
    public var driver: String { get { json[string: "driver", omitsEmpty: false] } set { json[string: "driver", omitsEmpty: false] = newValue } }
    public var fsType: String { get { json[string: "fsType"] } set { json[string: "fsType"] = newValue } }
    public var nodeExpandSecretRef: CoreV1.SecretReference? { get { json[optionalObject: "nodeExpandSecretRef"].map { .init($0) } } set { json[optionalObject: "nodeExpandSecretRef"] = newValue?.json } }
    public var nodePublishSecretRef: CoreV1.SecretReference? { get { json[optionalObject: "nodePublishSecretRef"].map { .init($0) } } set { json[optionalObject: "nodePublishSecretRef"] = newValue?.json } }
    public var nodeStageSecretRef: CoreV1.SecretReference? { get { json[optionalObject: "nodeStageSecretRef"].map { .init($0) } } set { json[optionalObject: "nodeStageSecretRef"] = newValue?.json } }
    public var readOnly: Bool { get { json[bool: "readOnly"] } set { json[bool: "readOnly"] = newValue } }
    public var volumeAttributes: StringMap { get { json[map: "volumeAttributes"] } set { json[map: "volumeAttributes"] = newValue } }
    public var volumeHandle: String { get { json[string: "volumeHandle", omitsEmpty: false] } set { json[string: "volumeHandle", omitsEmpty: false] = newValue } }
  }

  public struct Capabilities: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var add: [String] { get { json[strings: "add"] } set { json[strings: "add"] = newValue } }
    public var drop: [String] { get { json[strings: "drop"] } set { json[strings: "drop"] = newValue } }
  }

  public struct ClientIPConfig: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var timeoutSeconds: Int64? { get { json[optionalInt32: "timeoutSeconds"] } set { json[optionalInt32: "timeoutSeconds"] = newValue } }
  }

  public struct ClusterTrustBundleProjection: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var labelSelector: MetaV1.LabelSelector? { get { json[optionalObject: "labelSelector"].map { .init($0) } } set { json[optionalObject: "labelSelector"] = newValue?.json } }
    public var name: String? { get { json[optionalString: "name"] } set { json[optionalString: "name"] = newValue } }
    public var optional: Bool? { get { json[optionalBool: "optional"] } set { json[optionalBool: "optional"] = newValue } }
    public var path: String { get { json[string: "path", omitsEmpty: false] } set { json[string: "path", omitsEmpty: false] = newValue } }
    public var signerName: String? { get { json[optionalString: "signerName"] } set { json[optionalString: "signerName"] = newValue } }
  }

  public struct ConfigMap: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var binaryData: StringMap { get { json[map: "binaryData"] } set { json[map: "binaryData"] = newValue } }
    public var data: StringMap { get { json[map: "data"] } set { json[map: "data"] = newValue } }
    public var immutable: Bool? { get { json[optionalBool: "immutable"] } set { json[optionalBool: "immutable"] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
  }

  public struct ConfigMapEnvSource: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var name: String { get { json[string: "name"] } set { json[string: "name"] = newValue } }
    public var optional: Bool? { get { json[optionalBool: "optional"] } set { json[optionalBool: "optional"] = newValue } }
  }

  public struct ConfigMapKeySelector: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var key: String { get { json[string: "key", omitsEmpty: false] } set { json[string: "key", omitsEmpty: false] = newValue } }
    public var name: String { get { json[string: "name"] } set { json[string: "name"] = newValue } }
    public var optional: Bool? { get { json[optionalBool: "optional"] } set { json[optionalBool: "optional"] = newValue } }
  }

  public struct ConfigMapNodeConfigSource: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var kubeletConfigKey: String { get { json[string: "kubeletConfigKey", omitsEmpty: false] } set { json[string: "kubeletConfigKey", omitsEmpty: false] = newValue } }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
    public var namespace: String { get { json[string: "namespace", omitsEmpty: false] } set { json[string: "namespace", omitsEmpty: false] = newValue } }
    public var resourceVersion: String { get { json[string: "resourceVersion"] } set { json[string: "resourceVersion"] = newValue } }
    public var uid: String { get { json[string: "uid"] } set { json[string: "uid"] = newValue } }
  }

  public struct ConfigMapProjection: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var items: [CoreV1.KeyToPath] { get { json[views: "items"] } set { json[views: "items"] = newValue } }
    public var name: String { get { json[string: "name"] } set { json[string: "name"] = newValue } }
    public var optional: Bool? { get { json[optionalBool: "optional"] } set { json[optionalBool: "optional"] = newValue } }
  }

  public struct ConfigMapVolumeSource: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var defaultMode: Int64? { get { json[optionalInt32: "defaultMode"] } set { json[optionalInt32: "defaultMode"] = newValue } }
    public var items: [CoreV1.KeyToPath] { get { json[views: "items"] } set { json[views: "items"] = newValue } }
    public var name: String { get { json[string: "name"] } set { json[string: "name"] = newValue } }
    public var optional: Bool? { get { json[optionalBool: "optional"] } set { json[optionalBool: "optional"] = newValue } }
  }

  public struct Container: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var args: [String] { get { json[strings: "args"] } set { json[strings: "args"] = newValue } }
    public var command: [String] { get { json[strings: "command"] } set { json[strings: "command"] = newValue } }
    public var env: [CoreV1.EnvVar] { get { json[views: "env"] } set { json[views: "env"] = newValue } }
    public var envFrom: [CoreV1.EnvFromSource] { get { json[views: "envFrom"] } set { json[views: "envFrom"] = newValue } }
    public var image: String { get { json[string: "image"] } set { json[string: "image"] = newValue } }
    public var imagePullPolicy: String { get { json[string: "imagePullPolicy"] } set { json[string: "imagePullPolicy"] = newValue } }
    public var lifecycle: CoreV1.Lifecycle? { get { json[optionalObject: "lifecycle"].map { .init($0) } } set { json[optionalObject: "lifecycle"] = newValue?.json } }
    public var livenessProbe: CoreV1.Probe? { get { json[optionalObject: "livenessProbe"].map { .init($0) } } set { json[optionalObject: "livenessProbe"] = newValue?.json } }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
    public var ports: [CoreV1.ContainerPort] { get { json[views: "ports"] } set { json[views: "ports"] = newValue } }
    public var readinessProbe: CoreV1.Probe? { get { json[optionalObject: "readinessProbe"].map { .init($0) } } set { json[optionalObject: "readinessProbe"] = newValue?.json } }
    public var resizePolicy: [CoreV1.ContainerResizePolicy] { get { json[views: "resizePolicy"] } set { json[views: "resizePolicy"] = newValue } }
    public var resources: CoreV1.ResourceRequirements { get { .init(json[object: "resources"]) } set { json[object: "resources"] = newValue.json } }
    public var restartPolicy: String? { get { json[optionalString: "restartPolicy"] } set { json[optionalString: "restartPolicy"] = newValue } }
    public var restartPolicyRules: [CoreV1.ContainerRestartRule] { get { json[views: "restartPolicyRules"] } set { json[views: "restartPolicyRules"] = newValue } }
    public var securityContext: CoreV1.SecurityContext? { get { json[optionalObject: "securityContext"].map { .init($0) } } set { json[optionalObject: "securityContext"] = newValue?.json } }
    public var startupProbe: CoreV1.Probe? { get { json[optionalObject: "startupProbe"].map { .init($0) } } set { json[optionalObject: "startupProbe"] = newValue?.json } }
    public var stdin: Bool { get { json[bool: "stdin"] } set { json[bool: "stdin"] = newValue } }
    public var stdinOnce: Bool { get { json[bool: "stdinOnce"] } set { json[bool: "stdinOnce"] = newValue } }
    public var terminationMessagePath: String { get { json[string: "terminationMessagePath"] } set { json[string: "terminationMessagePath"] = newValue } }
    public var terminationMessagePolicy: String { get { json[string: "terminationMessagePolicy"] } set { json[string: "terminationMessagePolicy"] = newValue } }
    public var tty: Bool { get { json[bool: "tty"] } set { json[bool: "tty"] = newValue } }
    public var volumeDevices: [CoreV1.VolumeDevice] { get { json[views: "volumeDevices"] } set { json[views: "volumeDevices"] = newValue } }
    public var volumeMounts: [CoreV1.VolumeMount] { get { json[views: "volumeMounts"] } set { json[views: "volumeMounts"] = newValue } }
    public var workingDir: String { get { json[string: "workingDir"] } set { json[string: "workingDir"] = newValue } }
  }

  public struct ContainerExtendedResourceRequest: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var containerName: String { get { json[string: "containerName", omitsEmpty: false] } set { json[string: "containerName", omitsEmpty: false] = newValue } }
    public var requestName: String { get { json[string: "requestName", omitsEmpty: false] } set { json[string: "requestName", omitsEmpty: false] = newValue } }
    public var resourceName: String { get { json[string: "resourceName", omitsEmpty: false] } set { json[string: "resourceName", omitsEmpty: false] = newValue } }
  }

  public struct ContainerImage: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var names: [String] { get { json[strings: "names", omitsEmpty: false] } set { json[strings: "names", omitsEmpty: false] = newValue } }
    public var sizeBytes: Int64 { get { json[int64: "sizeBytes"] } set { json[int64: "sizeBytes"] = newValue } }
  }

  public struct ContainerPort: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var containerPort: Int64 { get { json[int32: "containerPort", omitsEmpty: false] } set { json[int32: "containerPort", omitsEmpty: false] = newValue } }
    public var hostIP: String { get { json[string: "hostIP"] } set { json[string: "hostIP"] = newValue } }
    public var hostPort: Int64 { get { json[int32: "hostPort"] } set { json[int32: "hostPort"] = newValue } }
    public var name: String { get { json[string: "name"] } set { json[string: "name"] = newValue } }
    public var `protocol`: String { get { json[string: "protocol"] } set { json[string: "protocol"] = newValue } }
  }

  public struct ContainerResizePolicy: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var resourceName: String { get { json[string: "resourceName", omitsEmpty: false] } set { json[string: "resourceName", omitsEmpty: false] = newValue } }
    public var restartPolicy: String { get { json[string: "restartPolicy", omitsEmpty: false] } set { json[string: "restartPolicy", omitsEmpty: false] = newValue } }
  }

  public struct ContainerRestartRule: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var action: String { get { json[string: "action"] } set { json[string: "action"] = newValue } }
    public var exitCodes: CoreV1.ContainerRestartRuleOnExitCodes? { get { json[optionalObject: "exitCodes"].map { .init($0) } } set { json[optionalObject: "exitCodes"] = newValue?.json } }
  }

  public struct ContainerRestartRuleOnExitCodes: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var `operator`: String { get { json[string: "operator"] } set { json[string: "operator"] = newValue } }
    public var values: [Int64] { get { json[integers: "values"] } set { json[integers: "values"] = newValue } }
  }

  public struct ContainerState: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var running: CoreV1.ContainerStateRunning? { get { json[optionalObject: "running"].map { .init($0) } } set { json[optionalObject: "running"] = newValue?.json } }
    public var terminated: CoreV1.ContainerStateTerminated? { get { json[optionalObject: "terminated"].map { .init($0) } } set { json[optionalObject: "terminated"] = newValue?.json } }
    public var waiting: CoreV1.ContainerStateWaiting? { get { json[optionalObject: "waiting"].map { .init($0) } } set { json[optionalObject: "waiting"] = newValue?.json } }
  }

  public struct ContainerStateRunning: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var startedAt: WallTime? { get { json[time: "startedAt"] } set { json[time: "startedAt"] = newValue } }
  }

  public struct ContainerStateTerminated: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var containerID: String { get { json[string: "containerID"] } set { json[string: "containerID"] = newValue } }
    public var exitCode: Int64 { get { json[int32: "exitCode", omitsEmpty: false] } set { json[int32: "exitCode", omitsEmpty: false] = newValue } }
    public var finishedAt: WallTime? { get { json[time: "finishedAt"] } set { json[time: "finishedAt"] = newValue } }
    public var message: String { get { json[string: "message"] } set { json[string: "message"] = newValue } }
    public var reason: String { get { json[string: "reason"] } set { json[string: "reason"] = newValue } }
    public var signal: Int64 { get { json[int32: "signal"] } set { json[int32: "signal"] = newValue } }
    public var startedAt: WallTime? { get { json[time: "startedAt"] } set { json[time: "startedAt"] = newValue } }
  }

  public struct ContainerStateWaiting: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var message: String { get { json[string: "message"] } set { json[string: "message"] = newValue } }
    public var reason: String { get { json[string: "reason"] } set { json[string: "reason"] = newValue } }
  }

  public struct ContainerStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var allocatedResources: ResourceList { get { json[resources: "allocatedResources"] } set { json[resources: "allocatedResources"] = newValue } }
    public var allocatedResourcesStatus: [CoreV1.ResourceStatus] { get { json[views: "allocatedResourcesStatus"] } set { json[views: "allocatedResourcesStatus"] = newValue } }
    public var containerID: String { get { json[string: "containerID"] } set { json[string: "containerID"] = newValue } }
    public var image: String { get { json[string: "image", omitsEmpty: false] } set { json[string: "image", omitsEmpty: false] = newValue } }
    public var imageID: String { get { json[string: "imageID", omitsEmpty: false] } set { json[string: "imageID", omitsEmpty: false] = newValue } }
    public var lastState: CoreV1.ContainerState { get { .init(json[object: "lastState"]) } set { json[object: "lastState"] = newValue.json } }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
    public var ready: Bool { get { json[bool: "ready", omitsEmpty: false] } set { json[bool: "ready", omitsEmpty: false] = newValue } }
    public var resources: CoreV1.ResourceRequirements? { get { json[optionalObject: "resources"].map { .init($0) } } set { json[optionalObject: "resources"] = newValue?.json } }
    public var restartCount: Int64 { get { json[int32: "restartCount", omitsEmpty: false] } set { json[int32: "restartCount", omitsEmpty: false] = newValue } }
    public var started: Bool? { get { json[optionalBool: "started"] } set { json[optionalBool: "started"] = newValue } }
    public var state: CoreV1.ContainerState { get { .init(json[object: "state"]) } set { json[object: "state"] = newValue.json } }
    public var stopSignal: String? { get { json[optionalString: "stopSignal"] } set { json[optionalString: "stopSignal"] = newValue } }
    public var user: CoreV1.ContainerUser? { get { json[optionalObject: "user"].map { .init($0) } } set { json[optionalObject: "user"] = newValue?.json } }
    public var volumeMounts: [CoreV1.VolumeMountStatus] { get { json[views: "volumeMounts"] } set { json[views: "volumeMounts"] = newValue } }
  }

  public struct ContainerUser: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var linux: CoreV1.LinuxContainerUser? { get { json[optionalObject: "linux"].map { .init($0) } } set { json[optionalObject: "linux"] = newValue?.json } }
  }

  public struct DaemonEndpoint: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var Port: Int64 { get { json[int32: "Port", omitsEmpty: false] } set { json[int32: "Port", omitsEmpty: false] = newValue } }
  }

  public struct DownwardAPIProjection: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var items: [CoreV1.DownwardAPIVolumeFile] { get { json[views: "items"] } set { json[views: "items"] = newValue } }
  }

  public struct DownwardAPIVolumeFile: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var fieldRef: CoreV1.ObjectFieldSelector? { get { json[optionalObject: "fieldRef"].map { .init($0) } } set { json[optionalObject: "fieldRef"] = newValue?.json } }
    public var mode: Int64? { get { json[optionalInt32: "mode"] } set { json[optionalInt32: "mode"] = newValue } }
    public var path: String { get { json[string: "path", omitsEmpty: false] } set { json[string: "path", omitsEmpty: false] = newValue } }
    public var resourceFieldRef: CoreV1.ResourceFieldSelector? { get { json[optionalObject: "resourceFieldRef"].map { .init($0) } } set { json[optionalObject: "resourceFieldRef"] = newValue?.json } }
  }

  public struct DownwardAPIVolumeSource: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var defaultMode: Int64? { get { json[optionalInt32: "defaultMode"] } set { json[optionalInt32: "defaultMode"] = newValue } }
    public var items: [CoreV1.DownwardAPIVolumeFile] { get { json[views: "items"] } set { json[views: "items"] = newValue } }
  }

  public struct EmptyDirVolumeSource: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var medium: String { get { json[string: "medium"] } set { json[string: "medium"] = newValue } }
    public var sizeLimit: Quantity? { get { json[quantity: "sizeLimit"] } set { json[quantity: "sizeLimit"] = newValue } }
  }

  public struct EndpointAddress: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var hostname: String { get { json[string: "hostname"] } set { json[string: "hostname"] = newValue } }
    public var ip: String { get { json[string: "ip", omitsEmpty: false] } set { json[string: "ip", omitsEmpty: false] = newValue } }
    public var nodeName: String? { get { json[optionalString: "nodeName"] } set { json[optionalString: "nodeName"] = newValue } }
    public var targetRef: CoreV1.ObjectReference? { get { json[optionalObject: "targetRef"].map { .init($0) } } set { json[optionalObject: "targetRef"] = newValue?.json } }
  }

  public struct EndpointPort: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var appProtocol: String? { get { json[optionalString: "appProtocol"] } set { json[optionalString: "appProtocol"] = newValue } }
    public var name: String { get { json[string: "name"] } set { json[string: "name"] = newValue } }
    public var port: Int64 { get { json[int32: "port", omitsEmpty: false] } set { json[int32: "port", omitsEmpty: false] = newValue } }
    public var `protocol`: String { get { json[string: "protocol"] } set { json[string: "protocol"] = newValue } }
  }

  public struct EndpointSubset: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var addresses: [CoreV1.EndpointAddress] { get { json[views: "addresses"] } set { json[views: "addresses"] = newValue } }
    public var notReadyAddresses: [CoreV1.EndpointAddress] { get { json[views: "notReadyAddresses"] } set { json[views: "notReadyAddresses"] = newValue } }
    public var ports: [CoreV1.EndpointPort] { get { json[views: "ports"] } set { json[views: "ports"] = newValue } }
  }

  public struct Endpoints: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var subsets: [CoreV1.EndpointSubset] { get { json[views: "subsets"] } set { json[views: "subsets"] = newValue } }
  }

  public struct EnvFromSource: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var configMapRef: CoreV1.ConfigMapEnvSource? { get { json[optionalObject: "configMapRef"].map { .init($0) } } set { json[optionalObject: "configMapRef"] = newValue?.json } }
    public var prefix: String { get { json[string: "prefix"] } set { json[string: "prefix"] = newValue } }
    public var secretRef: CoreV1.SecretEnvSource? { get { json[optionalObject: "secretRef"].map { .init($0) } } set { json[optionalObject: "secretRef"] = newValue?.json } }
  }

  public struct EnvVar: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
    public var value: String { get { json[string: "value"] } set { json[string: "value"] = newValue } }
    public var valueFrom: CoreV1.EnvVarSource? { get { json[optionalObject: "valueFrom"].map { .init($0) } } set { json[optionalObject: "valueFrom"] = newValue?.json } }
  }

  public struct EnvVarSource: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var configMapKeyRef: CoreV1.ConfigMapKeySelector? { get { json[optionalObject: "configMapKeyRef"].map { .init($0) } } set { json[optionalObject: "configMapKeyRef"] = newValue?.json } }
    public var fieldRef: CoreV1.ObjectFieldSelector? { get { json[optionalObject: "fieldRef"].map { .init($0) } } set { json[optionalObject: "fieldRef"] = newValue?.json } }
    public var fileKeyRef: CoreV1.FileKeySelector? { get { json[optionalObject: "fileKeyRef"].map { .init($0) } } set { json[optionalObject: "fileKeyRef"] = newValue?.json } }
    public var resourceFieldRef: CoreV1.ResourceFieldSelector? { get { json[optionalObject: "resourceFieldRef"].map { .init($0) } } set { json[optionalObject: "resourceFieldRef"] = newValue?.json } }
    public var secretKeyRef: CoreV1.SecretKeySelector? { get { json[optionalObject: "secretKeyRef"].map { .init($0) } } set { json[optionalObject: "secretKeyRef"] = newValue?.json } }
  }

  public struct EphemeralContainer: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var args: [String] { get { json[strings: "args"] } set { json[strings: "args"] = newValue } }
    public var command: [String] { get { json[strings: "command"] } set { json[strings: "command"] = newValue } }
    public var env: [CoreV1.EnvVar] { get { json[views: "env"] } set { json[views: "env"] = newValue } }
    public var envFrom: [CoreV1.EnvFromSource] { get { json[views: "envFrom"] } set { json[views: "envFrom"] = newValue } }
    public var image: String { get { json[string: "image"] } set { json[string: "image"] = newValue } }
    public var imagePullPolicy: String { get { json[string: "imagePullPolicy"] } set { json[string: "imagePullPolicy"] = newValue } }
    public var lifecycle: CoreV1.Lifecycle? { get { json[optionalObject: "lifecycle"].map { .init($0) } } set { json[optionalObject: "lifecycle"] = newValue?.json } }
    public var livenessProbe: CoreV1.Probe? { get { json[optionalObject: "livenessProbe"].map { .init($0) } } set { json[optionalObject: "livenessProbe"] = newValue?.json } }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
    public var ports: [CoreV1.ContainerPort] { get { json[views: "ports"] } set { json[views: "ports"] = newValue } }
    public var readinessProbe: CoreV1.Probe? { get { json[optionalObject: "readinessProbe"].map { .init($0) } } set { json[optionalObject: "readinessProbe"] = newValue?.json } }
    public var resizePolicy: [CoreV1.ContainerResizePolicy] { get { json[views: "resizePolicy"] } set { json[views: "resizePolicy"] = newValue } }
    public var resources: CoreV1.ResourceRequirements { get { .init(json[object: "resources"]) } set { json[object: "resources"] = newValue.json } }
    public var restartPolicy: String? { get { json[optionalString: "restartPolicy"] } set { json[optionalString: "restartPolicy"] = newValue } }
    public var restartPolicyRules: [CoreV1.ContainerRestartRule] { get { json[views: "restartPolicyRules"] } set { json[views: "restartPolicyRules"] = newValue } }
    public var securityContext: CoreV1.SecurityContext? { get { json[optionalObject: "securityContext"].map { .init($0) } } set { json[optionalObject: "securityContext"] = newValue?.json } }
    public var startupProbe: CoreV1.Probe? { get { json[optionalObject: "startupProbe"].map { .init($0) } } set { json[optionalObject: "startupProbe"] = newValue?.json } }
    public var stdin: Bool { get { json[bool: "stdin"] } set { json[bool: "stdin"] = newValue } }
    public var stdinOnce: Bool { get { json[bool: "stdinOnce"] } set { json[bool: "stdinOnce"] = newValue } }
    public var targetContainerName: String { get { json[string: "targetContainerName"] } set { json[string: "targetContainerName"] = newValue } }
    public var terminationMessagePath: String { get { json[string: "terminationMessagePath"] } set { json[string: "terminationMessagePath"] = newValue } }
    public var terminationMessagePolicy: String { get { json[string: "terminationMessagePolicy"] } set { json[string: "terminationMessagePolicy"] = newValue } }
    public var tty: Bool { get { json[bool: "tty"] } set { json[bool: "tty"] = newValue } }
    public var volumeDevices: [CoreV1.VolumeDevice] { get { json[views: "volumeDevices"] } set { json[views: "volumeDevices"] = newValue } }
    public var volumeMounts: [CoreV1.VolumeMount] { get { json[views: "volumeMounts"] } set { json[views: "volumeMounts"] = newValue } }
    public var workingDir: String { get { json[string: "workingDir"] } set { json[string: "workingDir"] = newValue } }
  }

  public struct EphemeralVolumeSource: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var volumeClaimTemplate: CoreV1.PersistentVolumeClaimTemplate? { get { json[optionalObject: "volumeClaimTemplate"].map { .init($0) } } set { json[optionalObject: "volumeClaimTemplate"] = newValue?.json } }
  }

  public struct Event: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var action: String { get { json[string: "action"] } set { json[string: "action"] = newValue } }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var count: Int64 { get { json[int32: "count"] } set { json[int32: "count"] = newValue } }
    public var eventTime: WallTime? { get { json[microTime: "eventTime"] } set { json[microTime: "eventTime"] = newValue } }
    public var firstTimestamp: WallTime? { get { json[time: "firstTimestamp"] } set { json[time: "firstTimestamp"] = newValue } }
    public var involvedObject: CoreV1.ObjectReference { get { .init(json[object: "involvedObject"]) } set { json[object: "involvedObject"] = newValue.json } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var lastTimestamp: WallTime? { get { json[time: "lastTimestamp"] } set { json[time: "lastTimestamp"] = newValue } }
    public var message: String { get { json[string: "message"] } set { json[string: "message"] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var reason: String { get { json[string: "reason"] } set { json[string: "reason"] = newValue } }
    public var related: CoreV1.ObjectReference? { get { json[optionalObject: "related"].map { .init($0) } } set { json[optionalObject: "related"] = newValue?.json } }
    public var reportingComponent: String { get { json[string: "reportingComponent", omitsEmpty: false] } set { json[string: "reportingComponent", omitsEmpty: false] = newValue } }
    public var reportingInstance: String { get { json[string: "reportingInstance", omitsEmpty: false] } set { json[string: "reportingInstance", omitsEmpty: false] = newValue } }
    public var series: CoreV1.EventSeries? { get { json[optionalObject: "series"].map { .init($0) } } set { json[optionalObject: "series"] = newValue?.json } }
    public var source: CoreV1.EventSource { get { .init(json[object: "source"]) } set { json[object: "source"] = newValue.json } }
    public var type: String { get { json[string: "type"] } set { json[string: "type"] = newValue } }
  }

  public struct EventSeries: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var count: Int64 { get { json[int32: "count"] } set { json[int32: "count"] = newValue } }
    public var lastObservedTime: WallTime? { get { json[microTime: "lastObservedTime"] } set { json[microTime: "lastObservedTime"] = newValue } }
  }

  public struct EventSource: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var component: String { get { json[string: "component"] } set { json[string: "component"] = newValue } }
    public var host: String { get { json[string: "host"] } set { json[string: "host"] = newValue } }
  }

  public struct ExecAction: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var command: [String] { get { json[strings: "command"] } set { json[strings: "command"] = newValue } }
  }

  public struct FileKeySelector: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var key: String { get { json[string: "key", omitsEmpty: false] } set { json[string: "key", omitsEmpty: false] = newValue } }
    public var optional: Bool? { get { json[optionalBool: "optional"] } set { json[optionalBool: "optional"] = newValue } }
    public var path: String { get { json[string: "path", omitsEmpty: false] } set { json[string: "path", omitsEmpty: false] = newValue } }
    public var volumeName: String { get { json[string: "volumeName", omitsEmpty: false] } set { json[string: "volumeName", omitsEmpty: false] = newValue } }
  }

  public struct GRPCAction: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var port: Int64 { get { json[int32: "port", omitsEmpty: false] } set { json[int32: "port", omitsEmpty: false] = newValue } }
    public var service: String? { get { json[optionalString: "service"] } set { json[optionalString: "service"] = newValue } }
  }

  public struct HTTPGetAction: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var host: String { get { json[string: "host"] } set { json[string: "host"] = newValue } }
    public var httpHeaders: [CoreV1.HTTPHeader] { get { json[views: "httpHeaders"] } set { json[views: "httpHeaders"] = newValue } }
    public var path: String { get { json[string: "path"] } set { json[string: "path"] = newValue } }
    public var port: IntOrString? { get { json[intOrString: "port"] } set { json[intOrString: "port"] = newValue } }
    public var scheme: String { get { json[string: "scheme"] } set { json[string: "scheme"] = newValue } }
  }

  public struct HTTPHeader: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
    public var value: String { get { json[string: "value", omitsEmpty: false] } set { json[string: "value", omitsEmpty: false] = newValue } }
  }

  public struct HostAlias: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var hostnames: [String] { get { json[strings: "hostnames"] } set { json[strings: "hostnames"] = newValue } }
    public var ip: String { get { json[string: "ip", omitsEmpty: false] } set { json[string: "ip", omitsEmpty: false] = newValue } }
  }

  public struct HostIP: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var ip: String { get { json[string: "ip", omitsEmpty: false] } set { json[string: "ip", omitsEmpty: false] = newValue } }
  }

  public struct HostPathVolumeSource: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var path: String { get { json[string: "path", omitsEmpty: false] } set { json[string: "path", omitsEmpty: false] = newValue } }
    public var type: String? { get { json[optionalString: "type"] } set { json[optionalString: "type"] = newValue } }
  }

  public struct ImageVolumeStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var imageRef: String { get { json[string: "imageRef"] } set { json[string: "imageRef"] = newValue } }
  }

  public struct KeyToPath: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var key: String { get { json[string: "key", omitsEmpty: false] } set { json[string: "key", omitsEmpty: false] = newValue } }
    public var mode: Int64? { get { json[optionalInt32: "mode"] } set { json[optionalInt32: "mode"] = newValue } }
    public var path: String { get { json[string: "path", omitsEmpty: false] } set { json[string: "path", omitsEmpty: false] = newValue } }
  }

  public struct Lifecycle: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var postStart: CoreV1.LifecycleHandler? { get { json[optionalObject: "postStart"].map { .init($0) } } set { json[optionalObject: "postStart"] = newValue?.json } }
    public var preStop: CoreV1.LifecycleHandler? { get { json[optionalObject: "preStop"].map { .init($0) } } set { json[optionalObject: "preStop"] = newValue?.json } }
    public var stopSignal: String? { get { json[optionalString: "stopSignal"] } set { json[optionalString: "stopSignal"] = newValue } }
  }

  public struct LifecycleHandler: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var exec: CoreV1.ExecAction? { get { json[optionalObject: "exec"].map { .init($0) } } set { json[optionalObject: "exec"] = newValue?.json } }
    public var httpGet: CoreV1.HTTPGetAction? { get { json[optionalObject: "httpGet"].map { .init($0) } } set { json[optionalObject: "httpGet"] = newValue?.json } }
    public var sleep: CoreV1.SleepAction? { get { json[optionalObject: "sleep"].map { .init($0) } } set { json[optionalObject: "sleep"] = newValue?.json } }
    public var tcpSocket: CoreV1.TCPSocketAction? { get { json[optionalObject: "tcpSocket"].map { .init($0) } } set { json[optionalObject: "tcpSocket"] = newValue?.json } }
  }

  public struct LimitRange: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: CoreV1.LimitRangeSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
  }

  public struct LimitRangeItem: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var `default`: ResourceList { get { json[resources: "default"] } set { json[resources: "default"] = newValue } }
    public var defaultRequest: ResourceList { get { json[resources: "defaultRequest"] } set { json[resources: "defaultRequest"] = newValue } }
    public var max: ResourceList { get { json[resources: "max"] } set { json[resources: "max"] = newValue } }
    public var maxLimitRequestRatio: ResourceList { get { json[resources: "maxLimitRequestRatio"] } set { json[resources: "maxLimitRequestRatio"] = newValue } }
    public var min: ResourceList { get { json[resources: "min"] } set { json[resources: "min"] = newValue } }
    public var type: String { get { json[string: "type", omitsEmpty: false] } set { json[string: "type", omitsEmpty: false] = newValue } }
  }

  public struct LimitRangeSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var limits: [CoreV1.LimitRangeItem] { get { json[views: "limits", omitsEmpty: false] } set { json[views: "limits", omitsEmpty: false] = newValue } }
  }

  public struct LinuxContainerUser: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var gid: Int64 { get { json[int64: "gid", omitsEmpty: false] } set { json[int64: "gid", omitsEmpty: false] = newValue } }
    public var supplementalGroups: [Int64] { get { json[integers: "supplementalGroups"] } set { json[integers: "supplementalGroups"] = newValue } }
    public var uid: Int64 { get { json[int64: "uid", omitsEmpty: false] } set { json[int64: "uid", omitsEmpty: false] = newValue } }
  }

  public struct LoadBalancerIngress: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var hostname: String { get { json[string: "hostname"] } set { json[string: "hostname"] = newValue } }
    public var ip: String { get { json[string: "ip"] } set { json[string: "ip"] = newValue } }
    public var ipMode: String? { get { json[optionalString: "ipMode"] } set { json[optionalString: "ipMode"] = newValue } }
    public var ports: [CoreV1.PortStatus] { get { json[views: "ports"] } set { json[views: "ports"] = newValue } }
  }

  public struct LoadBalancerStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var ingress: [CoreV1.LoadBalancerIngress] { get { json[views: "ingress"] } set { json[views: "ingress"] = newValue } }
  }

  public struct LocalObjectReference: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var name: String { get { json[string: "name"] } set { json[string: "name"] = newValue } }
  }

  public struct LocalVolumeSource: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var fsType: String? { get { json[optionalString: "fsType"] } set { json[optionalString: "fsType"] = newValue } }
    public var path: String { get { json[string: "path", omitsEmpty: false] } set { json[string: "path", omitsEmpty: false] = newValue } }
  }

  public struct ModifyVolumeStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var status: String { get { json[string: "status", omitsEmpty: false] } set { json[string: "status", omitsEmpty: false] = newValue } }
    public var targetVolumeAttributesClassName: String { get { json[string: "targetVolumeAttributesClassName"] } set { json[string: "targetVolumeAttributesClassName"] = newValue } }
  }

  public struct Namespace: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: CoreV1.NamespaceSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
    public var status: CoreV1.NamespaceStatus { get { .init(json[object: "status"]) } set { json[object: "status"] = newValue.json } }
  }

  public struct NamespaceSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var finalizers: [String] { get { json[strings: "finalizers"] } set { json[strings: "finalizers"] = newValue } }
  }

  public struct NamespaceStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var conditions: [AnyKind.Condition] { get { json[views: "conditions"] } set { json[views: "conditions"] = newValue } }
    public var phase: String { get { json[string: "phase"] } set { json[string: "phase"] = newValue } }
  }

  public struct Node: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: CoreV1.NodeSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
    public var status: CoreV1.NodeStatus { get { .init(json[object: "status"]) } set { json[object: "status"] = newValue.json } }
  }

  public struct NodeAddress: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var address: String { get { json[string: "address", omitsEmpty: false] } set { json[string: "address", omitsEmpty: false] = newValue } }
    public var type: String { get { json[string: "type", omitsEmpty: false] } set { json[string: "type", omitsEmpty: false] = newValue } }
  }

  public struct NodeAffinity: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var preferredDuringSchedulingIgnoredDuringExecution: [CoreV1.PreferredSchedulingTerm] { get { json[views: "preferredDuringSchedulingIgnoredDuringExecution"] } set { json[views: "preferredDuringSchedulingIgnoredDuringExecution"] = newValue } }
    public var requiredDuringSchedulingIgnoredDuringExecution: CoreV1.NodeSelector? { get { json[optionalObject: "requiredDuringSchedulingIgnoredDuringExecution"].map { .init($0) } } set { json[optionalObject: "requiredDuringSchedulingIgnoredDuringExecution"] = newValue?.json } }
  }

  public struct NodeAllocatableResourceClaimStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var containers: [String] { get { json[strings: "containers"] } set { json[strings: "containers"] = newValue } }
    public var resourceClaimName: String { get { json[string: "resourceClaimName", omitsEmpty: false] } set { json[string: "resourceClaimName", omitsEmpty: false] = newValue } }
    public var resources: ResourceList { get { json[resources: "resources"] } set { json[resources: "resources"] = newValue } }
  }

  public struct NodeConfigSource: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var configMap: CoreV1.ConfigMapNodeConfigSource? { get { json[optionalObject: "configMap"].map { .init($0) } } set { json[optionalObject: "configMap"] = newValue?.json } }
  }

  public struct NodeConfigStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var active: CoreV1.NodeConfigSource? { get { json[optionalObject: "active"].map { .init($0) } } set { json[optionalObject: "active"] = newValue?.json } }
    public var assigned: CoreV1.NodeConfigSource? { get { json[optionalObject: "assigned"].map { .init($0) } } set { json[optionalObject: "assigned"] = newValue?.json } }
    public var error: String { get { json[string: "error"] } set { json[string: "error"] = newValue } }
    public var lastKnownGood: CoreV1.NodeConfigSource? { get { json[optionalObject: "lastKnownGood"].map { .init($0) } } set { json[optionalObject: "lastKnownGood"] = newValue?.json } }
  }

  public struct NodeDaemonEndpoints: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var kubeletEndpoint: CoreV1.DaemonEndpoint { get { .init(json[object: "kubeletEndpoint"]) } set { json[object: "kubeletEndpoint"] = newValue.json } }
  }

  public struct NodeFeatures: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var supplementalGroupsPolicy: Bool? { get { json[optionalBool: "supplementalGroupsPolicy"] } set { json[optionalBool: "supplementalGroupsPolicy"] = newValue } }
  }

  public struct NodeRuntimeHandler: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var features: CoreV1.NodeRuntimeHandlerFeatures? { get { json[optionalObject: "features"].map { .init($0) } } set { json[optionalObject: "features"] = newValue?.json } }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
  }

  public struct NodeRuntimeHandlerFeatures: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var recursiveReadOnlyMounts: Bool? { get { json[optionalBool: "recursiveReadOnlyMounts"] } set { json[optionalBool: "recursiveReadOnlyMounts"] = newValue } }
    public var userNamespaces: Bool? { get { json[optionalBool: "userNamespaces"] } set { json[optionalBool: "userNamespaces"] = newValue } }
  }

  public struct NodeSelector: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var nodeSelectorTerms: [CoreV1.NodeSelectorTerm] { get { json[views: "nodeSelectorTerms", omitsEmpty: false] } set { json[views: "nodeSelectorTerms", omitsEmpty: false] = newValue } }
  }

  public struct NodeSelectorRequirement: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var key: String { get { json[string: "key", omitsEmpty: false] } set { json[string: "key", omitsEmpty: false] = newValue } }
    public var `operator`: String { get { json[string: "operator", omitsEmpty: false] } set { json[string: "operator", omitsEmpty: false] = newValue } }
    public var values: [String] { get { json[strings: "values"] } set { json[strings: "values"] = newValue } }
  }

  public struct NodeSelectorTerm: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var matchExpressions: [CoreV1.NodeSelectorRequirement] { get { json[views: "matchExpressions"] } set { json[views: "matchExpressions"] = newValue } }
    public var matchFields: [CoreV1.NodeSelectorRequirement] { get { json[views: "matchFields"] } set { json[views: "matchFields"] = newValue } }
  }

  public struct NodeSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var configSource: CoreV1.NodeConfigSource? { get { json[optionalObject: "configSource"].map { .init($0) } } set { json[optionalObject: "configSource"] = newValue?.json } }
    public var externalID: String { get { json[string: "externalID"] } set { json[string: "externalID"] = newValue } }
    public var podCIDR: String { get { json[string: "podCIDR"] } set { json[string: "podCIDR"] = newValue } }
    public var podCIDRs: [String] { get { json[strings: "podCIDRs"] } set { json[strings: "podCIDRs"] = newValue } }
    public var providerID: String { get { json[string: "providerID"] } set { json[string: "providerID"] = newValue } }
    public var taints: [CoreV1.Taint] { get { json[views: "taints"] } set { json[views: "taints"] = newValue } }
    public var unschedulable: Bool { get { json[bool: "unschedulable"] } set { json[bool: "unschedulable"] = newValue } }
  }

  public struct NodeStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var addresses: [CoreV1.NodeAddress] { get { json[views: "addresses"] } set { json[views: "addresses"] = newValue } }
    public var allocatable: ResourceList { get { json[resources: "allocatable"] } set { json[resources: "allocatable"] = newValue } }
    public var capacity: ResourceList { get { json[resources: "capacity"] } set { json[resources: "capacity"] = newValue } }
    public var conditions: [AnyKind.Condition] { get { json[views: "conditions"] } set { json[views: "conditions"] = newValue } }
    public var config: CoreV1.NodeConfigStatus? { get { json[optionalObject: "config"].map { .init($0) } } set { json[optionalObject: "config"] = newValue?.json } }
    public var daemonEndpoints: CoreV1.NodeDaemonEndpoints { get { .init(json[object: "daemonEndpoints"]) } set { json[object: "daemonEndpoints"] = newValue.json } }
    public var declaredFeatures: [String] { get { json[strings: "declaredFeatures"] } set { json[strings: "declaredFeatures"] = newValue } }
    public var features: CoreV1.NodeFeatures? { get { json[optionalObject: "features"].map { .init($0) } } set { json[optionalObject: "features"] = newValue?.json } }
    public var images: [CoreV1.ContainerImage] { get { json[views: "images"] } set { json[views: "images"] = newValue } }
    public var nodeInfo: CoreV1.NodeSystemInfo { get { .init(json[object: "nodeInfo"]) } set { json[object: "nodeInfo"] = newValue.json } }
    public var phase: String { get { json[string: "phase"] } set { json[string: "phase"] = newValue } }
    public var runtimeHandlers: [CoreV1.NodeRuntimeHandler] { get { json[views: "runtimeHandlers"] } set { json[views: "runtimeHandlers"] = newValue } }
    public var volumesAttached: [CoreV1.AttachedVolume] { get { json[views: "volumesAttached"] } set { json[views: "volumesAttached"] = newValue } }
    public var volumesInUse: [String] { get { json[strings: "volumesInUse"] } set { json[strings: "volumesInUse"] = newValue } }
  }

  public struct NodeSwapStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var capacity: Int64? { get { json[optionalInt64: "capacity"] } set { json[optionalInt64: "capacity"] = newValue } }
  }

  public struct NodeSystemInfo: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var architecture: String { get { json[string: "architecture", omitsEmpty: false] } set { json[string: "architecture", omitsEmpty: false] = newValue } }
    public var bootID: String { get { json[string: "bootID", omitsEmpty: false] } set { json[string: "bootID", omitsEmpty: false] = newValue } }
    public var containerRuntimeVersion: String { get { json[string: "containerRuntimeVersion", omitsEmpty: false] } set { json[string: "containerRuntimeVersion", omitsEmpty: false] = newValue } }
    public var kernelVersion: String { get { json[string: "kernelVersion", omitsEmpty: false] } set { json[string: "kernelVersion", omitsEmpty: false] = newValue } }
    public var kubeProxyVersion: String { get { json[string: "kubeProxyVersion", omitsEmpty: false] } set { json[string: "kubeProxyVersion", omitsEmpty: false] = newValue } }
    public var kubeletVersion: String { get { json[string: "kubeletVersion", omitsEmpty: false] } set { json[string: "kubeletVersion", omitsEmpty: false] = newValue } }
    public var machineID: String { get { json[string: "machineID", omitsEmpty: false] } set { json[string: "machineID", omitsEmpty: false] = newValue } }
    public var operatingSystem: String { get { json[string: "operatingSystem", omitsEmpty: false] } set { json[string: "operatingSystem", omitsEmpty: false] = newValue } }
    public var osImage: String { get { json[string: "osImage", omitsEmpty: false] } set { json[string: "osImage", omitsEmpty: false] = newValue } }
    public var swap: CoreV1.NodeSwapStatus? { get { json[optionalObject: "swap"].map { .init($0) } } set { json[optionalObject: "swap"] = newValue?.json } }
    public var systemUUID: String { get { json[string: "systemUUID", omitsEmpty: false] } set { json[string: "systemUUID", omitsEmpty: false] = newValue } }
  }

  public struct ObjectFieldSelector: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion"] } set { json[string: "apiVersion"] = newValue } }
    public var fieldPath: String { get { json[string: "fieldPath", omitsEmpty: false] } set { json[string: "fieldPath", omitsEmpty: false] = newValue } }
  }

  public struct ObjectReference: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion"] } set { json[string: "apiVersion"] = newValue } }
    public var fieldPath: String { get { json[string: "fieldPath"] } set { json[string: "fieldPath"] = newValue } }
    public var kind: String { get { json[string: "kind"] } set { json[string: "kind"] = newValue } }
    public var name: String { get { json[string: "name"] } set { json[string: "name"] = newValue } }
    public var namespace: String { get { json[string: "namespace"] } set { json[string: "namespace"] = newValue } }
    public var resourceVersion: String { get { json[string: "resourceVersion"] } set { json[string: "resourceVersion"] = newValue } }
    public var uid: String { get { json[string: "uid"] } set { json[string: "uid"] = newValue } }
  }

  public struct PersistentVolume: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: CoreV1.PersistentVolumeSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
    public var status: CoreV1.PersistentVolumeStatus { get { .init(json[object: "status"]) } set { json[object: "status"] = newValue.json } }
  }

  public struct PersistentVolumeClaim: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: CoreV1.PersistentVolumeClaimSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
    public var status: CoreV1.PersistentVolumeClaimStatus { get { .init(json[object: "status"]) } set { json[object: "status"] = newValue.json } }
  }

  public struct PersistentVolumeClaimSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var accessModes: [String] { get { json[strings: "accessModes"] } set { json[strings: "accessModes"] = newValue } }
    public var dataSource: CoreV1.TypedLocalObjectReference? { get { json[optionalObject: "dataSource"].map { .init($0) } } set { json[optionalObject: "dataSource"] = newValue?.json } }
    public var dataSourceRef: CoreV1.TypedObjectReference? { get { json[optionalObject: "dataSourceRef"].map { .init($0) } } set { json[optionalObject: "dataSourceRef"] = newValue?.json } }
    public var resources: CoreV1.VolumeResourceRequirements { get { .init(json[object: "resources"]) } set { json[object: "resources"] = newValue.json } }
    public var selector: MetaV1.LabelSelector? { get { json[optionalObject: "selector"].map { .init($0) } } set { json[optionalObject: "selector"] = newValue?.json } }
    public var storageClassName: String? { get { json[optionalString: "storageClassName"] } set { json[optionalString: "storageClassName"] = newValue } }
    public var volumeAttributesClassName: String? { get { json[optionalString: "volumeAttributesClassName"] } set { json[optionalString: "volumeAttributesClassName"] = newValue } }
    public var volumeMode: String? { get { json[optionalString: "volumeMode"] } set { json[optionalString: "volumeMode"] = newValue } }
    public var volumeName: String { get { json[string: "volumeName"] } set { json[string: "volumeName"] = newValue } }
  }

  public struct PersistentVolumeClaimStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var accessModes: [String] { get { json[strings: "accessModes"] } set { json[strings: "accessModes"] = newValue } }
    public var allocatedResourceStatuses: StringMap { get { json[map: "allocatedResourceStatuses"] } set { json[map: "allocatedResourceStatuses"] = newValue } }
    public var allocatedResources: ResourceList { get { json[resources: "allocatedResources"] } set { json[resources: "allocatedResources"] = newValue } }
    public var capacity: ResourceList { get { json[resources: "capacity"] } set { json[resources: "capacity"] = newValue } }
    public var conditions: [AnyKind.Condition] { get { json[views: "conditions"] } set { json[views: "conditions"] = newValue } }
    public var currentVolumeAttributesClassName: String? { get { json[optionalString: "currentVolumeAttributesClassName"] } set { json[optionalString: "currentVolumeAttributesClassName"] = newValue } }
    public var modifyVolumeStatus: CoreV1.ModifyVolumeStatus? { get { json[optionalObject: "modifyVolumeStatus"].map { .init($0) } } set { json[optionalObject: "modifyVolumeStatus"] = newValue?.json } }
    public var phase: String { get { json[string: "phase"] } set { json[string: "phase"] = newValue } }
  }

  public struct PersistentVolumeClaimTemplate: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: CoreV1.PersistentVolumeClaimSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
  }

  public struct PersistentVolumeClaimVolumeSource: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var claimName: String { get { json[string: "claimName", omitsEmpty: false] } set { json[string: "claimName", omitsEmpty: false] = newValue } }
    public var readOnly: Bool { get { json[bool: "readOnly"] } set { json[bool: "readOnly"] = newValue } }
  }

  public struct PersistentVolumeSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var accessModes: [String] { get { json[strings: "accessModes"] } set { json[strings: "accessModes"] = newValue } }
    public var awsElasticBlockStore: JSONObject? { get { json[optionalObject: "awsElasticBlockStore"] } set { json[optionalObject: "awsElasticBlockStore"] = newValue } }
    public var azureDisk: JSONObject? { get { json[optionalObject: "azureDisk"] } set { json[optionalObject: "azureDisk"] = newValue } }
    public var azureFile: JSONObject? { get { json[optionalObject: "azureFile"] } set { json[optionalObject: "azureFile"] = newValue } }
    public var capacity: ResourceList { get { json[resources: "capacity"] } set { json[resources: "capacity"] = newValue } }
    public var cephfs: JSONObject? { get { json[optionalObject: "cephfs"] } set { json[optionalObject: "cephfs"] = newValue } }
    public var cinder: JSONObject? { get { json[optionalObject: "cinder"] } set { json[optionalObject: "cinder"] = newValue } }
    public var claimRef: CoreV1.ObjectReference? { get { json[optionalObject: "claimRef"].map { .init($0) } } set { json[optionalObject: "claimRef"] = newValue?.json } }
    public var csi: CoreV1.CSIPersistentVolumeSource? { get { json[optionalObject: "csi"].map { .init($0) } } set { json[optionalObject: "csi"] = newValue?.json } }
    public var fc: JSONObject? { get { json[optionalObject: "fc"] } set { json[optionalObject: "fc"] = newValue } }
    public var flexVolume: JSONObject? { get { json[optionalObject: "flexVolume"] } set { json[optionalObject: "flexVolume"] = newValue } }
    public var flocker: JSONObject? { get { json[optionalObject: "flocker"] } set { json[optionalObject: "flocker"] = newValue } }
    public var gcePersistentDisk: JSONObject? { get { json[optionalObject: "gcePersistentDisk"] } set { json[optionalObject: "gcePersistentDisk"] = newValue } }
    public var glusterfs: JSONObject? { get { json[optionalObject: "glusterfs"] } set { json[optionalObject: "glusterfs"] = newValue } }
    public var hostPath: CoreV1.HostPathVolumeSource? { get { json[optionalObject: "hostPath"].map { .init($0) } } set { json[optionalObject: "hostPath"] = newValue?.json } }
    public var iscsi: JSONObject? { get { json[optionalObject: "iscsi"] } set { json[optionalObject: "iscsi"] = newValue } }
    public var local: CoreV1.LocalVolumeSource? { get { json[optionalObject: "local"].map { .init($0) } } set { json[optionalObject: "local"] = newValue?.json } }
    public var mountOptions: [String] { get { json[strings: "mountOptions"] } set { json[strings: "mountOptions"] = newValue } }
    public var nfs: JSONObject? { get { json[optionalObject: "nfs"] } set { json[optionalObject: "nfs"] = newValue } }
    public var nodeAffinity: CoreV1.VolumeNodeAffinity? { get { json[optionalObject: "nodeAffinity"].map { .init($0) } } set { json[optionalObject: "nodeAffinity"] = newValue?.json } }
    public var persistentVolumeReclaimPolicy: String { get { json[string: "persistentVolumeReclaimPolicy"] } set { json[string: "persistentVolumeReclaimPolicy"] = newValue } }
    public var photonPersistentDisk: JSONObject? { get { json[optionalObject: "photonPersistentDisk"] } set { json[optionalObject: "photonPersistentDisk"] = newValue } }
    public var portworxVolume: JSONObject? { get { json[optionalObject: "portworxVolume"] } set { json[optionalObject: "portworxVolume"] = newValue } }
    public var quobyte: JSONObject? { get { json[optionalObject: "quobyte"] } set { json[optionalObject: "quobyte"] = newValue } }
    public var rbd: JSONObject? { get { json[optionalObject: "rbd"] } set { json[optionalObject: "rbd"] = newValue } }
    public var scaleIO: JSONObject? { get { json[optionalObject: "scaleIO"] } set { json[optionalObject: "scaleIO"] = newValue } }
    public var storageClassName: String { get { json[string: "storageClassName"] } set { json[string: "storageClassName"] = newValue } }
    public var storageos: JSONObject? { get { json[optionalObject: "storageos"] } set { json[optionalObject: "storageos"] = newValue } }
    public var volumeAttributesClassName: String? { get { json[optionalString: "volumeAttributesClassName"] } set { json[optionalString: "volumeAttributesClassName"] = newValue } }
    public var volumeMode: String? { get { json[optionalString: "volumeMode"] } set { json[optionalString: "volumeMode"] = newValue } }
    public var vsphereVolume: JSONObject? { get { json[optionalObject: "vsphereVolume"] } set { json[optionalObject: "vsphereVolume"] = newValue } }
  }

  public struct PersistentVolumeStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var lastPhaseTransitionTime: WallTime? { get { json[time: "lastPhaseTransitionTime"] } set { json[time: "lastPhaseTransitionTime"] = newValue } }
    public var message: String { get { json[string: "message"] } set { json[string: "message"] = newValue } }
    public var phase: String { get { json[string: "phase"] } set { json[string: "phase"] = newValue } }
    public var reason: String { get { json[string: "reason"] } set { json[string: "reason"] = newValue } }
  }

  public struct Pod: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: CoreV1.PodSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
    public var status: CoreV1.PodStatus { get { .init(json[object: "status"]) } set { json[object: "status"] = newValue.json } }
  }

  public struct PodAffinity: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var preferredDuringSchedulingIgnoredDuringExecution: [CoreV1.WeightedPodAffinityTerm] { get { json[views: "preferredDuringSchedulingIgnoredDuringExecution"] } set { json[views: "preferredDuringSchedulingIgnoredDuringExecution"] = newValue } }
    public var requiredDuringSchedulingIgnoredDuringExecution: [CoreV1.PodAffinityTerm] { get { json[views: "requiredDuringSchedulingIgnoredDuringExecution"] } set { json[views: "requiredDuringSchedulingIgnoredDuringExecution"] = newValue } }
  }

  public struct PodAffinityTerm: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var labelSelector: MetaV1.LabelSelector? { get { json[optionalObject: "labelSelector"].map { .init($0) } } set { json[optionalObject: "labelSelector"] = newValue?.json } }
    public var matchLabelKeys: [String] { get { json[strings: "matchLabelKeys"] } set { json[strings: "matchLabelKeys"] = newValue } }
    public var mismatchLabelKeys: [String] { get { json[strings: "mismatchLabelKeys"] } set { json[strings: "mismatchLabelKeys"] = newValue } }
    public var namespaceSelector: MetaV1.LabelSelector? { get { json[optionalObject: "namespaceSelector"].map { .init($0) } } set { json[optionalObject: "namespaceSelector"] = newValue?.json } }
    public var namespaces: [String] { get { json[strings: "namespaces"] } set { json[strings: "namespaces"] = newValue } }
    public var topologyKey: String { get { json[string: "topologyKey", omitsEmpty: false] } set { json[string: "topologyKey", omitsEmpty: false] = newValue } }
  }

  public struct PodAntiAffinity: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var preferredDuringSchedulingIgnoredDuringExecution: [CoreV1.WeightedPodAffinityTerm] { get { json[views: "preferredDuringSchedulingIgnoredDuringExecution"] } set { json[views: "preferredDuringSchedulingIgnoredDuringExecution"] = newValue } }
    public var requiredDuringSchedulingIgnoredDuringExecution: [CoreV1.PodAffinityTerm] { get { json[views: "requiredDuringSchedulingIgnoredDuringExecution"] } set { json[views: "requiredDuringSchedulingIgnoredDuringExecution"] = newValue } }
  }

  public struct PodCertificateProjection: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var certificateChainPath: String { get { json[string: "certificateChainPath"] } set { json[string: "certificateChainPath"] = newValue } }
    public var credentialBundlePath: String { get { json[string: "credentialBundlePath"] } set { json[string: "credentialBundlePath"] = newValue } }
    public var keyPath: String { get { json[string: "keyPath"] } set { json[string: "keyPath"] = newValue } }
    public var keyType: String { get { json[string: "keyType"] } set { json[string: "keyType"] = newValue } }
    public var maxExpirationSeconds: Int64? { get { json[optionalInt32: "maxExpirationSeconds"] } set { json[optionalInt32: "maxExpirationSeconds"] = newValue } }
    public var signerName: String { get { json[string: "signerName"] } set { json[string: "signerName"] = newValue } }
    public var userAnnotations: StringMap { get { json[map: "userAnnotations"] } set { json[map: "userAnnotations"] = newValue } }
  }

  public struct PodDNSConfig: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var nameservers: [String] { get { json[strings: "nameservers"] } set { json[strings: "nameservers"] = newValue } }
    public var options: [CoreV1.PodDNSConfigOption] { get { json[views: "options"] } set { json[views: "options"] = newValue } }
    public var searches: [String] { get { json[strings: "searches"] } set { json[strings: "searches"] = newValue } }
  }

  public struct PodDNSConfigOption: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var name: String { get { json[string: "name"] } set { json[string: "name"] = newValue } }
    public var value: String? { get { json[optionalString: "value"] } set { json[optionalString: "value"] = newValue } }
  }

  public struct PodExtendedResourceClaimStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var requestMappings: [CoreV1.ContainerExtendedResourceRequest] { get { json[views: "requestMappings", omitsEmpty: false] } set { json[views: "requestMappings", omitsEmpty: false] = newValue } }
    public var resourceClaimName: String { get { json[string: "resourceClaimName", omitsEmpty: false] } set { json[string: "resourceClaimName", omitsEmpty: false] = newValue } }
  }

  public struct PodIP: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var ip: String { get { json[string: "ip", omitsEmpty: false] } set { json[string: "ip", omitsEmpty: false] = newValue } }
  }

  public struct PodOS: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
  }

  public struct PodReadinessGate: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var conditionType: String { get { json[string: "conditionType", omitsEmpty: false] } set { json[string: "conditionType", omitsEmpty: false] = newValue } }
  }

  public struct PodResourceClaim: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
    public var resourceClaimName: String? { get { json[optionalString: "resourceClaimName"] } set { json[optionalString: "resourceClaimName"] = newValue } }
    public var resourceClaimTemplateName: String? { get { json[optionalString: "resourceClaimTemplateName"] } set { json[optionalString: "resourceClaimTemplateName"] = newValue } }
  }

  public struct PodResourceClaimStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
    public var resourceClaimName: String? { get { json[optionalString: "resourceClaimName"] } set { json[optionalString: "resourceClaimName"] = newValue } }
  }

  public struct PodSchedulingGate: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
  }

  public struct PodSchedulingGroup: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var podGroupName: String? { get { json[optionalString: "podGroupName"] } set { json[optionalString: "podGroupName"] = newValue } }
  }

  public struct PodSecurityContext: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var appArmorProfile: CoreV1.AppArmorProfile? { get { json[optionalObject: "appArmorProfile"].map { .init($0) } } set { json[optionalObject: "appArmorProfile"] = newValue?.json } }
    public var fsGroup: Int64? { get { json[optionalInt64: "fsGroup"] } set { json[optionalInt64: "fsGroup"] = newValue } }
    public var fsGroupChangePolicy: String? { get { json[optionalString: "fsGroupChangePolicy"] } set { json[optionalString: "fsGroupChangePolicy"] = newValue } }
    public var runAsGroup: Int64? { get { json[optionalInt64: "runAsGroup"] } set { json[optionalInt64: "runAsGroup"] = newValue } }
    public var runAsNonRoot: Bool? { get { json[optionalBool: "runAsNonRoot"] } set { json[optionalBool: "runAsNonRoot"] = newValue } }
    public var runAsUser: Int64? { get { json[optionalInt64: "runAsUser"] } set { json[optionalInt64: "runAsUser"] = newValue } }
    public var seLinuxChangePolicy: String? { get { json[optionalString: "seLinuxChangePolicy"] } set { json[optionalString: "seLinuxChangePolicy"] = newValue } }
    public var seLinuxOptions: CoreV1.SELinuxOptions? { get { json[optionalObject: "seLinuxOptions"].map { .init($0) } } set { json[optionalObject: "seLinuxOptions"] = newValue?.json } }
    public var seccompProfile: CoreV1.SeccompProfile? { get { json[optionalObject: "seccompProfile"].map { .init($0) } } set { json[optionalObject: "seccompProfile"] = newValue?.json } }
    public var supplementalGroups: [Int64] { get { json[integers: "supplementalGroups"] } set { json[integers: "supplementalGroups"] = newValue } }
    public var supplementalGroupsPolicy: String? { get { json[optionalString: "supplementalGroupsPolicy"] } set { json[optionalString: "supplementalGroupsPolicy"] = newValue } }
    public var sysctls: [CoreV1.Sysctl] { get { json[views: "sysctls"] } set { json[views: "sysctls"] = newValue } }
    public var windowsOptions: CoreV1.WindowsSecurityContextOptions? { get { json[optionalObject: "windowsOptions"].map { .init($0) } } set { json[optionalObject: "windowsOptions"] = newValue?.json } }
  }

  public struct PodSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var activeDeadlineSeconds: Int64? { get { json[optionalInt64: "activeDeadlineSeconds"] } set { json[optionalInt64: "activeDeadlineSeconds"] = newValue } }
    public var affinity: CoreV1.Affinity? { get { json[optionalObject: "affinity"].map { .init($0) } } set { json[optionalObject: "affinity"] = newValue?.json } }
    public var automountServiceAccountToken: Bool? { get { json[optionalBool: "automountServiceAccountToken"] } set { json[optionalBool: "automountServiceAccountToken"] = newValue } }
    public var containers: [CoreV1.Container] { get { json[views: "containers", omitsEmpty: false] } set { json[views: "containers", omitsEmpty: false] = newValue } }
    public var dnsConfig: CoreV1.PodDNSConfig? { get { json[optionalObject: "dnsConfig"].map { .init($0) } } set { json[optionalObject: "dnsConfig"] = newValue?.json } }
    public var dnsPolicy: String { get { json[string: "dnsPolicy"] } set { json[string: "dnsPolicy"] = newValue } }
    public var enableServiceLinks: Bool? { get { json[optionalBool: "enableServiceLinks"] } set { json[optionalBool: "enableServiceLinks"] = newValue } }
    public var ephemeralContainers: [CoreV1.EphemeralContainer] { get { json[views: "ephemeralContainers"] } set { json[views: "ephemeralContainers"] = newValue } }
    public var hostAliases: [CoreV1.HostAlias] { get { json[views: "hostAliases"] } set { json[views: "hostAliases"] = newValue } }
    public var hostIPC: Bool { get { json[bool: "hostIPC"] } set { json[bool: "hostIPC"] = newValue } }
    public var hostNetwork: Bool { get { json[bool: "hostNetwork"] } set { json[bool: "hostNetwork"] = newValue } }
    public var hostPID: Bool { get { json[bool: "hostPID"] } set { json[bool: "hostPID"] = newValue } }
    public var hostUsers: Bool? { get { json[optionalBool: "hostUsers"] } set { json[optionalBool: "hostUsers"] = newValue } }
    public var hostname: String { get { json[string: "hostname"] } set { json[string: "hostname"] = newValue } }
    public var hostnameOverride: String? { get { json[optionalString: "hostnameOverride"] } set { json[optionalString: "hostnameOverride"] = newValue } }
    public var imagePullSecrets: [CoreV1.LocalObjectReference] { get { json[views: "imagePullSecrets"] } set { json[views: "imagePullSecrets"] = newValue } }
    public var initContainers: [CoreV1.Container] { get { json[views: "initContainers"] } set { json[views: "initContainers"] = newValue } }
    public var nodeName: String { get { json[string: "nodeName"] } set { json[string: "nodeName"] = newValue } }
    public var nodeSelector: StringMap { get { json[map: "nodeSelector"] } set { json[map: "nodeSelector"] = newValue } }
    public var os: CoreV1.PodOS? { get { json[optionalObject: "os"].map { .init($0) } } set { json[optionalObject: "os"] = newValue?.json } }
    public var overhead: ResourceList { get { json[resources: "overhead"] } set { json[resources: "overhead"] = newValue } }
    public var preemptionPolicy: String? { get { json[optionalString: "preemptionPolicy"] } set { json[optionalString: "preemptionPolicy"] = newValue } }
    public var priority: Int64? { get { json[optionalInt32: "priority"] } set { json[optionalInt32: "priority"] = newValue } }
    public var priorityClassName: String { get { json[string: "priorityClassName"] } set { json[string: "priorityClassName"] = newValue } }
    public var readinessGates: [CoreV1.PodReadinessGate] { get { json[views: "readinessGates"] } set { json[views: "readinessGates"] = newValue } }
    public var resourceClaims: [CoreV1.PodResourceClaim] { get { json[views: "resourceClaims"] } set { json[views: "resourceClaims"] = newValue } }
    public var resources: CoreV1.ResourceRequirements? { get { json[optionalObject: "resources"].map { .init($0) } } set { json[optionalObject: "resources"] = newValue?.json } }
    public var restartPolicy: String { get { json[string: "restartPolicy"] } set { json[string: "restartPolicy"] = newValue } }
    public var runtimeClassName: String? { get { json[optionalString: "runtimeClassName"] } set { json[optionalString: "runtimeClassName"] = newValue } }
    public var schedulerName: String { get { json[string: "schedulerName"] } set { json[string: "schedulerName"] = newValue } }
    public var schedulingGates: [CoreV1.PodSchedulingGate] { get { json[views: "schedulingGates"] } set { json[views: "schedulingGates"] = newValue } }
    public var schedulingGroup: CoreV1.PodSchedulingGroup? { get { json[optionalObject: "schedulingGroup"].map { .init($0) } } set { json[optionalObject: "schedulingGroup"] = newValue?.json } }
    public var securityContext: CoreV1.PodSecurityContext? { get { json[optionalObject: "securityContext"].map { .init($0) } } set { json[optionalObject: "securityContext"] = newValue?.json } }
    public var serviceAccount: String { get { json[string: "serviceAccount"] } set { json[string: "serviceAccount"] = newValue } }
    public var serviceAccountName: String { get { json[string: "serviceAccountName"] } set { json[string: "serviceAccountName"] = newValue } }
    public var setHostnameAsFQDN: Bool? { get { json[optionalBool: "setHostnameAsFQDN"] } set { json[optionalBool: "setHostnameAsFQDN"] = newValue } }
    public var shareProcessNamespace: Bool? { get { json[optionalBool: "shareProcessNamespace"] } set { json[optionalBool: "shareProcessNamespace"] = newValue } }
    public var subdomain: String { get { json[string: "subdomain"] } set { json[string: "subdomain"] = newValue } }
    public var terminationGracePeriodSeconds: Int64? { get { json[optionalInt64: "terminationGracePeriodSeconds"] } set { json[optionalInt64: "terminationGracePeriodSeconds"] = newValue } }
    public var tolerations: [CoreV1.Toleration] { get { json[views: "tolerations"] } set { json[views: "tolerations"] = newValue } }
    public var topologySpreadConstraints: [CoreV1.TopologySpreadConstraint] { get { json[views: "topologySpreadConstraints"] } set { json[views: "topologySpreadConstraints"] = newValue } }
    public var volumes: [CoreV1.Volume] { get { json[views: "volumes"] } set { json[views: "volumes"] = newValue } }
  }

  public struct PodStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var allocatedResources: ResourceList { get { json[resources: "allocatedResources"] } set { json[resources: "allocatedResources"] = newValue } }
    public var conditions: [AnyKind.Condition] { get { json[views: "conditions"] } set { json[views: "conditions"] = newValue } }
    public var containerStatuses: [CoreV1.ContainerStatus] { get { json[views: "containerStatuses"] } set { json[views: "containerStatuses"] = newValue } }
    public var ephemeralContainerStatuses: [CoreV1.ContainerStatus] { get { json[views: "ephemeralContainerStatuses"] } set { json[views: "ephemeralContainerStatuses"] = newValue } }
    public var extendedResourceClaimStatus: CoreV1.PodExtendedResourceClaimStatus? { get { json[optionalObject: "extendedResourceClaimStatus"].map { .init($0) } } set { json[optionalObject: "extendedResourceClaimStatus"] = newValue?.json } }
    public var hostIP: String { get { json[string: "hostIP"] } set { json[string: "hostIP"] = newValue } }
    public var hostIPs: [CoreV1.HostIP] { get { json[views: "hostIPs"] } set { json[views: "hostIPs"] = newValue } }
    public var initContainerStatuses: [CoreV1.ContainerStatus] { get { json[views: "initContainerStatuses"] } set { json[views: "initContainerStatuses"] = newValue } }
    public var message: String { get { json[string: "message"] } set { json[string: "message"] = newValue } }
    public var nodeAllocatableResourceClaimStatuses: [CoreV1.NodeAllocatableResourceClaimStatus] { get { json[views: "nodeAllocatableResourceClaimStatuses"] } set { json[views: "nodeAllocatableResourceClaimStatuses"] = newValue } }
    public var nominatedNodeName: String { get { json[string: "nominatedNodeName"] } set { json[string: "nominatedNodeName"] = newValue } }
    public var observedGeneration: Int64 { get { json[int64: "observedGeneration"] } set { json[int64: "observedGeneration"] = newValue } }
    public var phase: String { get { json[string: "phase"] } set { json[string: "phase"] = newValue } }
    public var podIP: String { get { json[string: "podIP"] } set { json[string: "podIP"] = newValue } }
    public var podIPs: [CoreV1.PodIP] { get { json[views: "podIPs"] } set { json[views: "podIPs"] = newValue } }
    public var qosClass: String { get { json[string: "qosClass"] } set { json[string: "qosClass"] = newValue } }
    public var reason: String { get { json[string: "reason"] } set { json[string: "reason"] = newValue } }
    public var resize: String { get { json[string: "resize"] } set { json[string: "resize"] = newValue } }
    public var resourceClaimStatuses: [CoreV1.PodResourceClaimStatus] { get { json[views: "resourceClaimStatuses"] } set { json[views: "resourceClaimStatuses"] = newValue } }
    public var resources: CoreV1.ResourceRequirements? { get { json[optionalObject: "resources"].map { .init($0) } } set { json[optionalObject: "resources"] = newValue?.json } }
    public var startTime: WallTime? { get { json[time: "startTime"] } set { json[time: "startTime"] = newValue } }
  }

  public struct PodTemplateSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: CoreV1.PodSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
  }

  public struct PortStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var error: String? { get { json[optionalString: "error"] } set { json[optionalString: "error"] = newValue } }
    public var port: Int64 { get { json[int32: "port", omitsEmpty: false] } set { json[int32: "port", omitsEmpty: false] = newValue } }
    public var `protocol`: String { get { json[string: "protocol", omitsEmpty: false] } set { json[string: "protocol", omitsEmpty: false] = newValue } }
  }

  public struct PreferredSchedulingTerm: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var preference: CoreV1.NodeSelectorTerm { get { .init(json[object: "preference"]) } set { json[object: "preference"] = newValue.json } }
    public var weight: Int64 { get { json[int32: "weight", omitsEmpty: false] } set { json[int32: "weight", omitsEmpty: false] = newValue } }
  }

  public struct Probe: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var exec: CoreV1.ExecAction? { get { json[optionalObject: "exec"].map { .init($0) } } set { json[optionalObject: "exec"] = newValue?.json } }
    public var failureThreshold: Int64 { get { json[int32: "failureThreshold"] } set { json[int32: "failureThreshold"] = newValue } }
    public var grpc: CoreV1.GRPCAction? { get { json[optionalObject: "grpc"].map { .init($0) } } set { json[optionalObject: "grpc"] = newValue?.json } }
    public var httpGet: CoreV1.HTTPGetAction? { get { json[optionalObject: "httpGet"].map { .init($0) } } set { json[optionalObject: "httpGet"] = newValue?.json } }
    public var initialDelaySeconds: Int64 { get { json[int32: "initialDelaySeconds"] } set { json[int32: "initialDelaySeconds"] = newValue } }
    public var periodSeconds: Int64 { get { json[int32: "periodSeconds"] } set { json[int32: "periodSeconds"] = newValue } }
    public var successThreshold: Int64 { get { json[int32: "successThreshold"] } set { json[int32: "successThreshold"] = newValue } }
    public var tcpSocket: CoreV1.TCPSocketAction? { get { json[optionalObject: "tcpSocket"].map { .init($0) } } set { json[optionalObject: "tcpSocket"] = newValue?.json } }
    public var terminationGracePeriodSeconds: Int64? { get { json[optionalInt64: "terminationGracePeriodSeconds"] } set { json[optionalInt64: "terminationGracePeriodSeconds"] = newValue } }
    public var timeoutSeconds: Int64 { get { json[int32: "timeoutSeconds"] } set { json[int32: "timeoutSeconds"] = newValue } }
  }

  public struct ProjectedVolumeSource: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var defaultMode: Int64? { get { json[optionalInt32: "defaultMode"] } set { json[optionalInt32: "defaultMode"] = newValue } }
    public var sources: [CoreV1.VolumeProjection] { get { json[views: "sources", omitsEmpty: false] } set { json[views: "sources", omitsEmpty: false] = newValue } }
  }

  public struct ResourceClaim: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
    public var request: String { get { json[string: "request"] } set { json[string: "request"] = newValue } }
  }

  public struct ResourceFieldSelector: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var containerName: String { get { json[string: "containerName"] } set { json[string: "containerName"] = newValue } }
    public var divisor: Quantity? { get { json[quantity: "divisor"] } set { json[quantity: "divisor"] = newValue } }
    public var resource: String { get { json[string: "resource", omitsEmpty: false] } set { json[string: "resource", omitsEmpty: false] = newValue } }
  }

  public struct ResourceHealth: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var health: String { get { json[string: "health"] } set { json[string: "health"] = newValue } }
    public var message: String? { get { json[optionalString: "message"] } set { json[optionalString: "message"] = newValue } }
    public var resourceID: String { get { json[string: "resourceID", omitsEmpty: false] } set { json[string: "resourceID", omitsEmpty: false] = newValue } }
  }

  public struct ResourceQuota: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: CoreV1.ResourceQuotaSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
    public var status: CoreV1.ResourceQuotaStatus { get { .init(json[object: "status"]) } set { json[object: "status"] = newValue.json } }
  }

  public struct ResourceQuotaSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var hard: ResourceList { get { json[resources: "hard"] } set { json[resources: "hard"] = newValue } }
    public var scopeSelector: CoreV1.ScopeSelector? { get { json[optionalObject: "scopeSelector"].map { .init($0) } } set { json[optionalObject: "scopeSelector"] = newValue?.json } }
    public var scopes: [String] { get { json[strings: "scopes"] } set { json[strings: "scopes"] = newValue } }
  }

  public struct ResourceQuotaStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var hard: ResourceList { get { json[resources: "hard"] } set { json[resources: "hard"] = newValue } }
    public var used: ResourceList { get { json[resources: "used"] } set { json[resources: "used"] = newValue } }
  }

  public struct ResourceRequirements: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var claims: [CoreV1.ResourceClaim] { get { json[views: "claims"] } set { json[views: "claims"] = newValue } }
    public var limits: ResourceList { get { json[resources: "limits"] } set { json[resources: "limits"] = newValue } }
    public var requests: ResourceList { get { json[resources: "requests"] } set { json[resources: "requests"] = newValue } }
  }

  public struct ResourceStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
    public var resources: [CoreV1.ResourceHealth] { get { json[views: "resources"] } set { json[views: "resources"] = newValue } }
  }

  public struct SELinuxOptions: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var level: String { get { json[string: "level"] } set { json[string: "level"] = newValue } }
    public var role: String { get { json[string: "role"] } set { json[string: "role"] = newValue } }
    public var type: String { get { json[string: "type"] } set { json[string: "type"] = newValue } }
    public var user: String { get { json[string: "user"] } set { json[string: "user"] = newValue } }
  }

  public struct ScopeSelector: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var matchExpressions: [CoreV1.ScopedResourceSelectorRequirement] { get { json[views: "matchExpressions"] } set { json[views: "matchExpressions"] = newValue } }
  }

  public struct ScopedResourceSelectorRequirement: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var `operator`: String { get { json[string: "operator", omitsEmpty: false] } set { json[string: "operator", omitsEmpty: false] = newValue } }
    public var scopeName: String { get { json[string: "scopeName", omitsEmpty: false] } set { json[string: "scopeName", omitsEmpty: false] = newValue } }
    public var values: [String] { get { json[strings: "values"] } set { json[strings: "values"] = newValue } }
  }

  public struct SeccompProfile: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var localhostProfile: String? { get { json[optionalString: "localhostProfile"] } set { json[optionalString: "localhostProfile"] = newValue } }
    public var type: String { get { json[string: "type", omitsEmpty: false] } set { json[string: "type", omitsEmpty: false] = newValue } }
  }

  public struct Secret: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var data: StringMap { get { json[map: "data"] } set { json[map: "data"] = newValue } }
    public var immutable: Bool? { get { json[optionalBool: "immutable"] } set { json[optionalBool: "immutable"] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var stringData: StringMap { get { json[map: "stringData"] } set { json[map: "stringData"] = newValue } }
    public var type: String { get { json[string: "type"] } set { json[string: "type"] = newValue } }
  }

  public struct SecretEnvSource: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var name: String { get { json[string: "name"] } set { json[string: "name"] = newValue } }
    public var optional: Bool? { get { json[optionalBool: "optional"] } set { json[optionalBool: "optional"] = newValue } }
  }

  public struct SecretKeySelector: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var key: String { get { json[string: "key", omitsEmpty: false] } set { json[string: "key", omitsEmpty: false] = newValue } }
    public var name: String { get { json[string: "name"] } set { json[string: "name"] = newValue } }
    public var optional: Bool? { get { json[optionalBool: "optional"] } set { json[optionalBool: "optional"] = newValue } }
  }

  public struct SecretProjection: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var items: [CoreV1.KeyToPath] { get { json[views: "items"] } set { json[views: "items"] = newValue } }
    public var name: String { get { json[string: "name"] } set { json[string: "name"] = newValue } }
    public var optional: Bool? { get { json[optionalBool: "optional"] } set { json[optionalBool: "optional"] = newValue } }
  }

  public struct SecretReference: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var name: String { get { json[string: "name"] } set { json[string: "name"] = newValue } }
    public var namespace: String { get { json[string: "namespace"] } set { json[string: "namespace"] = newValue } }
  }

  public struct SecretVolumeSource: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var defaultMode: Int64? { get { json[optionalInt32: "defaultMode"] } set { json[optionalInt32: "defaultMode"] = newValue } }
    public var items: [CoreV1.KeyToPath] { get { json[views: "items"] } set { json[views: "items"] = newValue } }
    public var optional: Bool? { get { json[optionalBool: "optional"] } set { json[optionalBool: "optional"] = newValue } }
    public var secretName: String { get { json[string: "secretName"] } set { json[string: "secretName"] = newValue } }
  }

  public struct SecurityContext: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var allowPrivilegeEscalation: Bool? { get { json[optionalBool: "allowPrivilegeEscalation"] } set { json[optionalBool: "allowPrivilegeEscalation"] = newValue } }
    public var appArmorProfile: CoreV1.AppArmorProfile? { get { json[optionalObject: "appArmorProfile"].map { .init($0) } } set { json[optionalObject: "appArmorProfile"] = newValue?.json } }
    public var capabilities: CoreV1.Capabilities? { get { json[optionalObject: "capabilities"].map { .init($0) } } set { json[optionalObject: "capabilities"] = newValue?.json } }
    public var privileged: Bool? { get { json[optionalBool: "privileged"] } set { json[optionalBool: "privileged"] = newValue } }
    public var procMount: String? { get { json[optionalString: "procMount"] } set { json[optionalString: "procMount"] = newValue } }
    public var readOnlyRootFilesystem: Bool? { get { json[optionalBool: "readOnlyRootFilesystem"] } set { json[optionalBool: "readOnlyRootFilesystem"] = newValue } }
    public var runAsGroup: Int64? { get { json[optionalInt64: "runAsGroup"] } set { json[optionalInt64: "runAsGroup"] = newValue } }
    public var runAsNonRoot: Bool? { get { json[optionalBool: "runAsNonRoot"] } set { json[optionalBool: "runAsNonRoot"] = newValue } }
    public var runAsUser: Int64? { get { json[optionalInt64: "runAsUser"] } set { json[optionalInt64: "runAsUser"] = newValue } }
    public var seLinuxOptions: CoreV1.SELinuxOptions? { get { json[optionalObject: "seLinuxOptions"].map { .init($0) } } set { json[optionalObject: "seLinuxOptions"] = newValue?.json } }
    public var seccompProfile: CoreV1.SeccompProfile? { get { json[optionalObject: "seccompProfile"].map { .init($0) } } set { json[optionalObject: "seccompProfile"] = newValue?.json } }
    public var windowsOptions: CoreV1.WindowsSecurityContextOptions? { get { json[optionalObject: "windowsOptions"].map { .init($0) } } set { json[optionalObject: "windowsOptions"] = newValue?.json } }
  }

  public struct Service: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: CoreV1.ServiceSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
    public var status: CoreV1.ServiceStatus { get { .init(json[object: "status"]) } set { json[object: "status"] = newValue.json } }
  }

  public struct ServiceAccount: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var automountServiceAccountToken: Bool? { get { json[optionalBool: "automountServiceAccountToken"] } set { json[optionalBool: "automountServiceAccountToken"] = newValue } }
    public var imagePullSecrets: [CoreV1.LocalObjectReference] { get { json[views: "imagePullSecrets"] } set { json[views: "imagePullSecrets"] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var secrets: [CoreV1.ObjectReference] { get { json[views: "secrets"] } set { json[views: "secrets"] = newValue } }
  }

  public struct ServiceAccountTokenProjection: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var audience: String { get { json[string: "audience"] } set { json[string: "audience"] = newValue } }
    public var expirationSeconds: Int64? { get { json[optionalInt64: "expirationSeconds"] } set { json[optionalInt64: "expirationSeconds"] = newValue } }
    public var path: String { get { json[string: "path", omitsEmpty: false] } set { json[string: "path", omitsEmpty: false] = newValue } }
  }

  public struct ServicePort: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var appProtocol: String? { get { json[optionalString: "appProtocol"] } set { json[optionalString: "appProtocol"] = newValue } }
    public var name: String { get { json[string: "name"] } set { json[string: "name"] = newValue } }
    public var nodePort: Int64 { get { json[int32: "nodePort"] } set { json[int32: "nodePort"] = newValue } }
    public var port: Int64 { get { json[int32: "port", omitsEmpty: false] } set { json[int32: "port", omitsEmpty: false] = newValue } }
    public var `protocol`: String { get { json[string: "protocol"] } set { json[string: "protocol"] = newValue } }
    public var targetPort: IntOrString? { get { json[intOrString: "targetPort"] } set { json[intOrString: "targetPort"] = newValue } }
  }

  public struct ServiceSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var allocateLoadBalancerNodePorts: Bool? { get { json[optionalBool: "allocateLoadBalancerNodePorts"] } set { json[optionalBool: "allocateLoadBalancerNodePorts"] = newValue } }
    public var clusterIP: String { get { json[string: "clusterIP"] } set { json[string: "clusterIP"] = newValue } }
    public var clusterIPs: [String] { get { json[strings: "clusterIPs"] } set { json[strings: "clusterIPs"] = newValue } }
    public var externalIPs: [String] { get { json[strings: "externalIPs"] } set { json[strings: "externalIPs"] = newValue } }
    public var externalName: String { get { json[string: "externalName"] } set { json[string: "externalName"] = newValue } }
    public var externalTrafficPolicy: String { get { json[string: "externalTrafficPolicy"] } set { json[string: "externalTrafficPolicy"] = newValue } }
    public var healthCheckNodePort: Int64 { get { json[int32: "healthCheckNodePort"] } set { json[int32: "healthCheckNodePort"] = newValue } }
    public var internalTrafficPolicy: String? { get { json[optionalString: "internalTrafficPolicy"] } set { json[optionalString: "internalTrafficPolicy"] = newValue } }
    public var ipFamilies: [String] { get { json[strings: "ipFamilies"] } set { json[strings: "ipFamilies"] = newValue } }
    public var ipFamilyPolicy: String? { get { json[optionalString: "ipFamilyPolicy"] } set { json[optionalString: "ipFamilyPolicy"] = newValue } }
    public var loadBalancerClass: String? { get { json[optionalString: "loadBalancerClass"] } set { json[optionalString: "loadBalancerClass"] = newValue } }
    public var loadBalancerIP: String { get { json[string: "loadBalancerIP"] } set { json[string: "loadBalancerIP"] = newValue } }
    public var loadBalancerSourceRanges: [String] { get { json[strings: "loadBalancerSourceRanges"] } set { json[strings: "loadBalancerSourceRanges"] = newValue } }
    public var ports: [CoreV1.ServicePort] { get { json[views: "ports"] } set { json[views: "ports"] = newValue } }
    public var publishNotReadyAddresses: Bool { get { json[bool: "publishNotReadyAddresses"] } set { json[bool: "publishNotReadyAddresses"] = newValue } }
    public var selector: StringMap { get { json[map: "selector"] } set { json[map: "selector"] = newValue } }
    public var sessionAffinity: String { get { json[string: "sessionAffinity"] } set { json[string: "sessionAffinity"] = newValue } }
    public var sessionAffinityConfig: CoreV1.SessionAffinityConfig? { get { json[optionalObject: "sessionAffinityConfig"].map { .init($0) } } set { json[optionalObject: "sessionAffinityConfig"] = newValue?.json } }
    public var trafficDistribution: String? { get { json[optionalString: "trafficDistribution"] } set { json[optionalString: "trafficDistribution"] = newValue } }
    public var type: String { get { json[string: "type"] } set { json[string: "type"] = newValue } }
  }

  public struct ServiceStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var conditions: [AnyKind.Condition] { get { json[views: "conditions"] } set { json[views: "conditions"] = newValue } }
    public var loadBalancer: CoreV1.LoadBalancerStatus { get { .init(json[object: "loadBalancer"]) } set { json[object: "loadBalancer"] = newValue.json } }
  }

  public struct SessionAffinityConfig: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var clientIP: CoreV1.ClientIPConfig? { get { json[optionalObject: "clientIP"].map { .init($0) } } set { json[optionalObject: "clientIP"] = newValue?.json } }
  }

  public struct SleepAction: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var seconds: Int64 { get { json[int64: "seconds", omitsEmpty: false] } set { json[int64: "seconds", omitsEmpty: false] = newValue } }
  }

  public struct Sysctl: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
    public var value: String { get { json[string: "value", omitsEmpty: false] } set { json[string: "value", omitsEmpty: false] = newValue } }
  }

  public struct TCPSocketAction: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var host: String { get { json[string: "host"] } set { json[string: "host"] = newValue } }
    public var port: IntOrString? { get { json[intOrString: "port"] } set { json[intOrString: "port"] = newValue } }
  }

  public struct Taint: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var effect: String { get { json[string: "effect", omitsEmpty: false] } set { json[string: "effect", omitsEmpty: false] = newValue } }
    public var key: String { get { json[string: "key", omitsEmpty: false] } set { json[string: "key", omitsEmpty: false] = newValue } }
    public var timeAdded: WallTime? { get { json[time: "timeAdded"] } set { json[time: "timeAdded"] = newValue } }
    public var value: String { get { json[string: "value"] } set { json[string: "value"] = newValue } }
  }

  public struct Toleration: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var effect: String { get { json[string: "effect"] } set { json[string: "effect"] = newValue } }
    public var key: String { get { json[string: "key"] } set { json[string: "key"] = newValue } }
    public var `operator`: String { get { json[string: "operator"] } set { json[string: "operator"] = newValue } }
    public var tolerationSeconds: Int64? { get { json[optionalInt64: "tolerationSeconds"] } set { json[optionalInt64: "tolerationSeconds"] = newValue } }
    public var value: String { get { json[string: "value"] } set { json[string: "value"] = newValue } }
  }

  public struct TopologySelectorLabelRequirement: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var key: String { get { json[string: "key", omitsEmpty: false] } set { json[string: "key", omitsEmpty: false] = newValue } }
    public var values: [String] { get { json[strings: "values", omitsEmpty: false] } set { json[strings: "values", omitsEmpty: false] = newValue } }
  }

  public struct TopologySelectorTerm: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var matchLabelExpressions: [CoreV1.TopologySelectorLabelRequirement] { get { json[views: "matchLabelExpressions"] } set { json[views: "matchLabelExpressions"] = newValue } }
  }

  public struct TopologySpreadConstraint: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var labelSelector: MetaV1.LabelSelector? { get { json[optionalObject: "labelSelector"].map { .init($0) } } set { json[optionalObject: "labelSelector"] = newValue?.json } }
    public var matchLabelKeys: [String] { get { json[strings: "matchLabelKeys"] } set { json[strings: "matchLabelKeys"] = newValue } }
    public var maxSkew: Int64 { get { json[int32: "maxSkew", omitsEmpty: false] } set { json[int32: "maxSkew", omitsEmpty: false] = newValue } }
    public var minDomains: Int64? { get { json[optionalInt32: "minDomains"] } set { json[optionalInt32: "minDomains"] = newValue } }
    public var nodeAffinityPolicy: String? { get { json[optionalString: "nodeAffinityPolicy"] } set { json[optionalString: "nodeAffinityPolicy"] = newValue } }
    public var nodeTaintsPolicy: String? { get { json[optionalString: "nodeTaintsPolicy"] } set { json[optionalString: "nodeTaintsPolicy"] = newValue } }
    public var topologyKey: String { get { json[string: "topologyKey", omitsEmpty: false] } set { json[string: "topologyKey", omitsEmpty: false] = newValue } }
    public var whenUnsatisfiable: String { get { json[string: "whenUnsatisfiable", omitsEmpty: false] } set { json[string: "whenUnsatisfiable", omitsEmpty: false] = newValue } }
  }

  public struct TypedLocalObjectReference: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiGroup: String? { get { json[optionalString: "apiGroup"] } set { json[optionalString: "apiGroup"] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
  }

  public struct TypedObjectReference: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiGroup: String? { get { json[optionalString: "apiGroup"] } set { json[optionalString: "apiGroup"] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
    public var namespace: String? { get { json[optionalString: "namespace"] } set { json[optionalString: "namespace"] = newValue } }
  }

  public struct Volume: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var awsElasticBlockStore: JSONObject? { get { json[optionalObject: "awsElasticBlockStore"] } set { json[optionalObject: "awsElasticBlockStore"] = newValue } }
    public var azureDisk: JSONObject? { get { json[optionalObject: "azureDisk"] } set { json[optionalObject: "azureDisk"] = newValue } }
    public var azureFile: JSONObject? { get { json[optionalObject: "azureFile"] } set { json[optionalObject: "azureFile"] = newValue } }
    public var cephfs: JSONObject? { get { json[optionalObject: "cephfs"] } set { json[optionalObject: "cephfs"] = newValue } }
    public var cinder: JSONObject? { get { json[optionalObject: "cinder"] } set { json[optionalObject: "cinder"] = newValue } }
    public var configMap: CoreV1.ConfigMapVolumeSource? { get { json[optionalObject: "configMap"].map { .init($0) } } set { json[optionalObject: "configMap"] = newValue?.json } }
    public var csi: JSONObject? { get { json[optionalObject: "csi"] } set { json[optionalObject: "csi"] = newValue } }
    public var downwardAPI: CoreV1.DownwardAPIVolumeSource? { get { json[optionalObject: "downwardAPI"].map { .init($0) } } set { json[optionalObject: "downwardAPI"] = newValue?.json } }
    public var emptyDir: CoreV1.EmptyDirVolumeSource? { get { json[optionalObject: "emptyDir"].map { .init($0) } } set { json[optionalObject: "emptyDir"] = newValue?.json } }
    public var ephemeral: CoreV1.EphemeralVolumeSource? { get { json[optionalObject: "ephemeral"].map { .init($0) } } set { json[optionalObject: "ephemeral"] = newValue?.json } }
    public var fc: JSONObject? { get { json[optionalObject: "fc"] } set { json[optionalObject: "fc"] = newValue } }
    public var flexVolume: JSONObject? { get { json[optionalObject: "flexVolume"] } set { json[optionalObject: "flexVolume"] = newValue } }
    public var flocker: JSONObject? { get { json[optionalObject: "flocker"] } set { json[optionalObject: "flocker"] = newValue } }
    public var gcePersistentDisk: JSONObject? { get { json[optionalObject: "gcePersistentDisk"] } set { json[optionalObject: "gcePersistentDisk"] = newValue } }
    public var gitRepo: JSONObject? { get { json[optionalObject: "gitRepo"] } set { json[optionalObject: "gitRepo"] = newValue } }
    public var glusterfs: JSONObject? { get { json[optionalObject: "glusterfs"] } set { json[optionalObject: "glusterfs"] = newValue } }
    public var hostPath: CoreV1.HostPathVolumeSource? { get { json[optionalObject: "hostPath"].map { .init($0) } } set { json[optionalObject: "hostPath"] = newValue?.json } }
    public var image: JSONObject? { get { json[optionalObject: "image"] } set { json[optionalObject: "image"] = newValue } }
    public var iscsi: JSONObject? { get { json[optionalObject: "iscsi"] } set { json[optionalObject: "iscsi"] = newValue } }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
    public var nfs: JSONObject? { get { json[optionalObject: "nfs"] } set { json[optionalObject: "nfs"] = newValue } }
    public var persistentVolumeClaim: CoreV1.PersistentVolumeClaimVolumeSource? { get { json[optionalObject: "persistentVolumeClaim"].map { .init($0) } } set { json[optionalObject: "persistentVolumeClaim"] = newValue?.json } }
    public var photonPersistentDisk: JSONObject? { get { json[optionalObject: "photonPersistentDisk"] } set { json[optionalObject: "photonPersistentDisk"] = newValue } }
    public var portworxVolume: JSONObject? { get { json[optionalObject: "portworxVolume"] } set { json[optionalObject: "portworxVolume"] = newValue } }
    public var projected: CoreV1.ProjectedVolumeSource? { get { json[optionalObject: "projected"].map { .init($0) } } set { json[optionalObject: "projected"] = newValue?.json } }
    public var quobyte: JSONObject? { get { json[optionalObject: "quobyte"] } set { json[optionalObject: "quobyte"] = newValue } }
    public var rbd: JSONObject? { get { json[optionalObject: "rbd"] } set { json[optionalObject: "rbd"] = newValue } }
    public var scaleIO: JSONObject? { get { json[optionalObject: "scaleIO"] } set { json[optionalObject: "scaleIO"] = newValue } }
    public var secret: CoreV1.SecretVolumeSource? { get { json[optionalObject: "secret"].map { .init($0) } } set { json[optionalObject: "secret"] = newValue?.json } }
    public var storageos: JSONObject? { get { json[optionalObject: "storageos"] } set { json[optionalObject: "storageos"] = newValue } }
    public var vsphereVolume: JSONObject? { get { json[optionalObject: "vsphereVolume"] } set { json[optionalObject: "vsphereVolume"] = newValue } }
  }

  public struct VolumeDevice: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var devicePath: String { get { json[string: "devicePath", omitsEmpty: false] } set { json[string: "devicePath", omitsEmpty: false] = newValue } }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
  }

  public struct VolumeMount: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var mountPath: String { get { json[string: "mountPath", omitsEmpty: false] } set { json[string: "mountPath", omitsEmpty: false] = newValue } }
    public var mountPropagation: String? { get { json[optionalString: "mountPropagation"] } set { json[optionalString: "mountPropagation"] = newValue } }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
    public var readOnly: Bool { get { json[bool: "readOnly"] } set { json[bool: "readOnly"] = newValue } }
    public var recursiveReadOnly: String? { get { json[optionalString: "recursiveReadOnly"] } set { json[optionalString: "recursiveReadOnly"] = newValue } }
    public var subPath: String { get { json[string: "subPath"] } set { json[string: "subPath"] = newValue } }
    public var subPathExpr: String { get { json[string: "subPathExpr"] } set { json[string: "subPathExpr"] = newValue } }
  }

  public struct VolumeMountStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var mountPath: String { get { json[string: "mountPath", omitsEmpty: false] } set { json[string: "mountPath", omitsEmpty: false] = newValue } }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
    public var readOnly: Bool { get { json[bool: "readOnly"] } set { json[bool: "readOnly"] = newValue } }
    public var recursiveReadOnly: String? { get { json[optionalString: "recursiveReadOnly"] } set { json[optionalString: "recursiveReadOnly"] = newValue } }
    public var volumeStatus: CoreV1.VolumeStatus? { get { json[optionalObject: "volumeStatus"].map { .init($0) } } set { json[optionalObject: "volumeStatus"] = newValue?.json } }
  }

  public struct VolumeNodeAffinity: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var required: CoreV1.NodeSelector? { get { json[optionalObject: "required"].map { .init($0) } } set { json[optionalObject: "required"] = newValue?.json } }
  }

  public struct VolumeProjection: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var clusterTrustBundle: CoreV1.ClusterTrustBundleProjection? { get { json[optionalObject: "clusterTrustBundle"].map { .init($0) } } set { json[optionalObject: "clusterTrustBundle"] = newValue?.json } }
    public var configMap: CoreV1.ConfigMapProjection? { get { json[optionalObject: "configMap"].map { .init($0) } } set { json[optionalObject: "configMap"] = newValue?.json } }
    public var downwardAPI: CoreV1.DownwardAPIProjection? { get { json[optionalObject: "downwardAPI"].map { .init($0) } } set { json[optionalObject: "downwardAPI"] = newValue?.json } }
    public var podCertificate: CoreV1.PodCertificateProjection? { get { json[optionalObject: "podCertificate"].map { .init($0) } } set { json[optionalObject: "podCertificate"] = newValue?.json } }
    public var secret: CoreV1.SecretProjection? { get { json[optionalObject: "secret"].map { .init($0) } } set { json[optionalObject: "secret"] = newValue?.json } }
    public var serviceAccountToken: CoreV1.ServiceAccountTokenProjection? { get { json[optionalObject: "serviceAccountToken"].map { .init($0) } } set { json[optionalObject: "serviceAccountToken"] = newValue?.json } }
  }

  public struct VolumeResourceRequirements: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var limits: ResourceList { get { json[resources: "limits"] } set { json[resources: "limits"] = newValue } }
    public var requests: ResourceList { get { json[resources: "requests"] } set { json[resources: "requests"] = newValue } }
  }

  public struct VolumeStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var image: CoreV1.ImageVolumeStatus? { get { json[optionalObject: "image"].map { .init($0) } } set { json[optionalObject: "image"] = newValue?.json } }
  }

  public struct WeightedPodAffinityTerm: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var podAffinityTerm: CoreV1.PodAffinityTerm { get { .init(json[object: "podAffinityTerm"]) } set { json[object: "podAffinityTerm"] = newValue.json } }
    public var weight: Int64 { get { json[int32: "weight", omitsEmpty: false] } set { json[int32: "weight", omitsEmpty: false] = newValue } }
  }

  public struct WindowsSecurityContextOptions: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var gmsaCredentialSpec: String? { get { json[optionalString: "gmsaCredentialSpec"] } set { json[optionalString: "gmsaCredentialSpec"] = newValue } }
    public var gmsaCredentialSpecName: String? { get { json[optionalString: "gmsaCredentialSpecName"] } set { json[optionalString: "gmsaCredentialSpecName"] = newValue } }
    public var hostProcess: Bool? { get { json[optionalBool: "hostProcess"] } set { json[optionalBool: "hostProcess"] = newValue } }
    public var runAsUserName: String? { get { json[optionalString: "runAsUserName"] } set { json[optionalString: "runAsUserName"] = newValue } }
  }
}
