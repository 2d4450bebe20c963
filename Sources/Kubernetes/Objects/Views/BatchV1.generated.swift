// Written by schema/generate_views.py from schema/views.txt and schema/types.txt. Do not edit.
// swift-format-ignore-file

public import Base
public import JSON

public enum BatchV1 {
  public struct CronJob: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: BatchV1.CronJobSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
    public var status: BatchV1.CronJobStatus { get { .init(json[object: "status"]) } set { json[object: "status"] = newValue.json } }
  }

  public struct CronJobSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var concurrencyPolicy: String { get { json[string: "concurrencyPolicy"] } set { json[string: "concurrencyPolicy"] = newValue } }
    public var failedJobsHistoryLimit: Int64? { get { json[optionalInt32: "failedJobsHistoryLimit"] } set { json[optionalInt32: "failedJobsHistoryLimit"] = newValue } }
    public var jobTemplate: BatchV1.JobTemplateSpec { get { .init(json[object: "jobTemplate"]) } set { json[object: "jobTemplate"] = newValue.json } }
    public var schedule: String { get { json[string: "schedule", omitsEmpty: false] } set { json[string: "schedule", omitsEmpty: false] = newValue } }
    public var startingDeadlineSeconds: Int64? { get { json[optionalInt64: "startingDeadlineSeconds"] } set { json[optionalInt64: "startingDeadlineSeconds"] = newValue } }
    public var successfulJobsHistoryLimit: Int64? { get { json[optionalInt32: "successfulJobsHistoryLimit"] } set { json[optionalInt32: "successfulJobsHistoryLimit"] = newValue } }
    public var suspend: Bool? { get { json[optionalBool: "suspend"] } set { json[optionalBool: "suspend"] = newValue } }
    public var timeZone: String? { get { json[optionalString: "timeZone"] } set { json[optionalString: "timeZone"] = newValue } }
  }

  public struct CronJobStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var active: [CoreV1.ObjectReference] { get { json[views: "active"] } set { json[views: "active"] = newValue } }
    public var lastScheduleTime: WallTime? { get { json[time: "lastScheduleTime"] } set { json[time: "lastScheduleTime"] = newValue } }
    public var lastSuccessfulTime: WallTime? { get { json[time: "lastSuccessfulTime"] } set { json[time: "lastSuccessfulTime"] = newValue } }
  }

  public struct Job: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: BatchV1.JobSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
    public var status: BatchV1.JobStatus { get { .init(json[object: "status"]) } set { json[object: "status"] = newValue.json } }
  }

  public struct JobSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var activeDeadlineSeconds: Int64? { get { json[optionalInt64: "activeDeadlineSeconds"] } set { json[optionalInt64: "activeDeadlineSeconds"] = newValue } }
    public var backoffLimit: Int64? { get { json[optionalInt32: "backoffLimit"] } set { json[optionalInt32: "backoffLimit"] = newValue } }
    public var backoffLimitPerIndex: Int64? { get { json[optionalInt32: "backoffLimitPerIndex"] } set { json[optionalInt32: "backoffLimitPerIndex"] = newValue } }
    public var completionMode: String? { get { json[optionalString: "completionMode"] } set { json[optionalString: "completionMode"] = newValue } }
    public var completions: Int64? { get { json[optionalInt32: "completions"] } set { json[optionalInt32: "completions"] = newValue } }
    public var managedBy: String? { get { json[optionalString: "managedBy"] } set { json[optionalString: "managedBy"] = newValue } }
    public var manualSelector: Bool? { get { json[optionalBool: "manualSelector"] } set { json[optionalBool: "manualSelector"] = newValue } }
    public var maxFailedIndexes: Int64? { get { json[optionalInt32: "maxFailedIndexes"] } set { json[optionalInt32: "maxFailedIndexes"] = newValue } }
    public var parallelism: Int64? { get { json[optionalInt32: "parallelism"] } set { json[optionalInt32: "parallelism"] = newValue } }
    public var podFailurePolicy: BatchV1.PodFailurePolicy? { get { json[optionalObject: "podFailurePolicy"].map { .init($0) } } set { json[optionalObject: "podFailurePolicy"] = newValue?.json } }
    public var podReplacementPolicy: String? { get { json[optionalString: "podReplacementPolicy"] } set { json[optionalString: "podReplacementPolicy"] = newValue } }
    public var selector: MetaV1.LabelSelector? { get { json[optionalObject: "selector"].map { .init($0) } } set { json[optionalObject: "selector"] = newValue?.json } }
    public var successPolicy: BatchV1.SuccessPolicy? { get { json[optionalObject: "successPolicy"].map { .init($0) } } set { json[optionalObject: "successPolicy"] = newValue?.json } }
    public var suspend: Bool? { get { json[optionalBool: "suspend"] } set { json[optionalBool: "suspend"] = newValue } }
    public var template: CoreV1.PodTemplateSpec { get { .init(json[object: "template"]) } set { json[object: "template"] = newValue.json } }
    public var ttlSecondsAfterFinished: Int64? { get { json[optionalInt32: "ttlSecondsAfterFinished"] } set { json[optionalInt32: "ttlSecondsAfterFinished"] = newValue } }
  }

  public struct JobStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var active: Int64 { get { json[int32: "active"] } set { json[int32: "active"] = newValue } }
    public var completedIndexes: String { get { json[string: "completedIndexes"] } set { json[string: "completedIndexes"] = newValue } }
    public var completionTime: WallTime? { get { json[time: "completionTime"] } set { json[time: "completionTime"] = newValue } }
    public var conditions: [AnyKind.Condition] { get { json[views: "conditions"] } set { json[views: "conditions"] = newValue } }
    public var failed: Int64 { get { json[int32: "failed"] } set { json[int32: "failed"] = newValue } }
    public var failedIndexes: String? { get { json[optionalString: "failedIndexes"] } set { json[optionalString: "failedIndexes"] = newValue } }
    public var ready: Int64? { get { json[optionalInt32: "ready"] } set { json[optionalInt32: "ready"] = newValue } }
    public var startTime: WallTime? { get { json[time: "startTime"] } set { json[time: "startTime"] = newValue } }
    public var succeeded: Int64 { get { json[int32: "succeeded"] } set { json[int32: "succeeded"] = newValue } }
    public var terminating: Int64? { get { json[optionalInt32: "terminating"] } set { json[optionalInt32: "terminating"] = newValue } }
    public var uncountedTerminatedPods: BatchV1.UncountedTerminatedPods? { get { json[optionalObject: "uncountedTerminatedPods"].map { .init($0) } } set { json[optionalObject: "uncountedTerminatedPods"] = newValue?.json } }
  }

  public struct JobTemplateSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: BatchV1.JobSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
  }

  public struct PodFailurePolicy: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var rules: [BatchV1.PodFailurePolicyRule] { get { json[views: "rules", omitsEmpty: false] } set { json[views: "rules", omitsEmpty: false] = newValue } }
  }

  public struct PodFailurePolicyOnExitCodesRequirement: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var containerName: String? { get { json[optionalString: "containerName"] } set { json[optionalString: "containerName"] = newValue } }
    public var `operator`: String { get { json[string: "operator", omitsEmpty: false] } set { json[string: "operator", omitsEmpty: false] = newValue } }
    public var values: [Int64] { get { json[integers: "values"] } set { json[integers: "values"] = newValue } }
  }

  public struct PodFailurePolicyOnPodConditionsPattern: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var status: String { get { json[string: "status", omitsEmpty: false] } set { json[string: "status", omitsEmpty: false] = newValue } }
    public var type: String { get { json[string: "type", omitsEmpty: false] } set { json[string: "type", omitsEmpty: false] = newValue } }
  }

  public struct PodFailurePolicyRule: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var action: String { get { json[string: "action", omitsEmpty: false] } set { json[string: "action", omitsEmpty: false] = newValue } }
    public var onExitCodes: BatchV1.PodFailurePolicyOnExitCodesRequirement? { get { json[optionalObject: "onExitCodes"].map { .init($0) } } set { json[optionalObject: "onExitCodes"] = newValue?.json } }
    public var onPodConditions: [BatchV1.PodFailurePolicyOnPodConditionsPattern] { get { json[views: "onPodConditions"] } set { json[views: "onPodConditions"] = newValue } }
  }

  public struct SuccessPolicy: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var rules: [BatchV1.SuccessPolicyRule] { get { json[views: "rules", omitsEmpty: false] } set { json[views: "rules", omitsEmpty: false] = newValue } }
  }

  public struct SuccessPolicyRule: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var succeededCount: Int64? { get { json[optionalInt32: "succeededCount"] } set { json[optionalInt32: "succeededCount"] = newValue } }
    public var succeededIndexes: String? { get { json[optionalString: "succeededIndexes"] } set { json[optionalString: "succeededIndexes"] = newValue } }
  }

  public struct UncountedTerminatedPods: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var failed: [String] { get { json[strings: "failed"] } set { json[strings: "failed"] = newValue } }
    public var succeeded: [String] { get { json[strings: "succeeded"] } set { json[strings: "succeeded"] = newValue } }
  }
}
