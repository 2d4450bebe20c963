import Base
import JSON
import Objects

/// Validates batch/v1 (pkg/apis/batch/validation).
extension Validator {
  mutating func job(_ object: JSONObject) {
    let spec = object["spec"]?.object ?? JSONObject()
    generatedSelector(of: object, spec)
    within("spec") { $0.jobSpec(spec) }
  }

  /// The pods of an Indexed Job have its name and their index as their hostname, which must be a
  /// DNS label.
  mutating func newJob(_ object: JSONObject) {
    guard let spec = object["spec"], spec["completionMode"] == "Indexed",
      let completions = spec["completions"]?.int64, completions > 0
    else { return }
    let name = object["metadata"]?["name"]?.string ?? ""
    let last = "\(name)-\(completions - 1)"
    if !NameSyntax.validateLabel(last).isEmpty {
      invalid("metadata.name", name, "will not able to create pod with invalid DNS label \(last)")
    }
  }

  private mutating func jobSpec(_ spec: JSONObject) {
    jobTemplateSpec(spec)
    if let selector = spec["selector"]?.object {
      within("selector") { $0.labelSelector(selector) }
    } else {
      required("selector")
    }
    guard let selector = try? LabelSelector(json: spec["selector"]) else { return }
    let meta = spec["template"]?["metadata"]?.object ?? JSONObject()
    within("template") { $0.templateLabels(meta, selectedBy: selector) }
  }

  /// Unless `manualSelector` is set, the selector must be the one generated from the Job's UID.
  private mutating func generatedSelector(of object: JSONObject, _ spec: JSONObject) {
    guard spec["manualSelector"]?.bool != true, let selector = spec["selector"]?.object else {
      return
    }
    let uid = object["metadata"]?["uid"]?.string ?? ""
    let labels = selector["matchLabels"]?.object?.members ?? []
    let isGenerated =
      labels.count == 1 && JobLabels.uids.contains(labels[0].name)
      && labels[0].value.string == uid && (selector["matchExpressions"]?.array ?? []).isEmpty
    if !isGenerated {
      report(
        .invalid, "spec.selector",
        value: GoText.structure("v1.LabelSelector", .object(selector)),
        "`selector` not auto-generated")
    }
  }

  /// Validates the spec of a Job or of a CronJob's job template (validateJobSpec).
  private mutating func jobTemplateSpec(_ spec: JSONObject) {
    for field in [
      "parallelism", "completions", "activeDeadlineSeconds", "backoffLimit",
      "ttlSecondsAfterFinished", "backoffLimitPerIndex", "maxFailedIndexes",
    ] {
      nonnegative(field, of: spec)
    }
    if spec["maxFailedIndexes"]?.int64 != nil, spec["backoffLimitPerIndex"]?.int64 == nil {
      required("backoffLimitPerIndex", "when maxFailedIndexes is specified")
    }
    managedBy(of: spec)
    completionMode(of: spec)
    jobPolicies(of: spec)
    let template = spec["template"]?.object ?? JSONObject()
    within("template") { validator in
      validator.podTemplate(template)
      validator.within("spec") { $0.jobRestartPolicy(template, spec) }
    }
  }

  private mutating func jobRestartPolicy(_ template: JSONObject, _ spec: JSONObject) {
    let policies = ["OnFailure", "Never"]
    let policy = template["spec"]?["restartPolicy"]?.string ?? ""
    if policy.isEmpty || policy == "Always" {
      required("restartPolicy", "valid values: \"OnFailure\", \"Never\"")
    } else if !policies.contains(policy) {
      unsupported("restartPolicy", policy, policies)
    } else if spec["podFailurePolicy"]?.object != nil, policy != "Never" {
      invalid(
        "restartPolicy", policy, "only \"Never\" is supported when podFailurePolicy is specified")
    }
  }

  mutating func jobUpdate(_ object: JSONObject, replacing old: JSONObject) {
    let spec = object["spec"]?.object ?? JSONObject()
    let before = old["spec"]?.object ?? JSONObject()
    within("spec") { validator in
      // Kubernetes validates the entire spec again, so errors are reported twice.
      if spec != before { validator.jobSpec(spec) }
      validator.completionsUpdate(spec, replacing: before)
      if spec["selector"] != before["selector"] {
        validator.report(
          .invalid, "selector", value: GoText.structure("v1.LabelSelector", spec["selector"]),
          "field is immutable")
      }
      validator.jobTemplateUpdate(object, old)
      if let mode = spec["completionMode"]?.string, mode != before["completionMode"]?.string {
        validator.invalid("completionMode", mode, "field is immutable")
      }
      validator.jobPoliciesUpdate(spec, replacing: before)
    }
  }

  /// An Indexed Job can be resized if `completions` and `parallelism` change together.
  private mutating func completionsUpdate(_ spec: JSONObject, replacing before: JSONObject) {
    let completions = spec["completions"]
    guard completions != before["completions"] else { return }
    if spec["completionMode"] != "Indexed" {
      report(.invalid, "completions", value: completions?.text() ?? "null", "field is immutable")
    } else if let number = completions?.int64, completions != spec["parallelism"] {
      invalid("completions", number, "can only be modified in tandem with spec.parallelism")
    }
  }

  /// The template is immutable, except for the scheduling fields and resources of a suspended Job
  /// that is not running.
  private mutating func jobTemplateUpdate(_ object: JSONObject, _ old: JSONObject) {
    var template = object["spec"]?["template"]?.object ?? JSONObject()
    let before = old["spec"]?["template"]?.object ?? JSONObject()
    let status = BatchV1.Job(old).status
    let isStopped =
      status.startTime == nil || status.conditions.isTrue("Suspended") && status.active == 0
    if old["spec"]?["suspend"]?.bool == true, isStopped {
      for list in ["containers", "initContainers"] {
        guard let new = template["spec"]?[list]?.array, let former = before["spec"]?[list]?.array,
          new.count == former.count
        else { continue }
        let containers = zip(new, former).map { new, former in
          var container = CoreV1.Container(value: new)
          container.resources = CoreV1.Container(value: former).resources
          return container.value
        }
        template.edit("spec") { $0[list] = .array(containers) }
      }
      for field in ["labels", "annotations"] {
        template.edit("metadata") { $0[field] = before["metadata"]?[field] }
      }
      for field in ["nodeSelector", "tolerations", "affinity", "schedulingGates"] {
        template.edit("spec") { $0[field] = before["spec"]?[field] }
      }
    }
    guard template != before else { return }
    report(
      .invalid, "template",
      value: GoText.structure("core.PodTemplateSpec", object["spec"]?["template"]),
      "field is immutable")
  }

  /// Validates a Job's status. A finished Job must have its timestamps and the matching conditions.
  mutating func jobStatus(_ status: JSONObject) {
    for field in ["active", "succeeded", "failed", "ready", "terminating"] {
      nonnegative(field, of: status)
    }
    func hasCondition(_ type: String) -> Bool {
      (status["conditions"]?.array ?? [])
        .contains { $0["type"]?.string == type && $0["status"] == "True" }
    }
    let isComplete = hasCondition("Complete")
    if isComplete, status["completionTime"]?.string == nil {
      required("completionTime", "completionTime is required for Complete jobs")
    }
    if isComplete, !hasCondition("SuccessCriteriaMet") {
      report(
        .invalid, "conditions", value: nil,
        "cannot set Complete=True condition without the SuccessCriteriaMet=true condition")
    }
    if hasCondition("Failed"), !hasCondition("FailureTarget") {
      report(
        .invalid, "conditions", value: nil,
        "cannot set Failed=True condition without the FailureTarget=true condition")
    }
    if isComplete || hasCondition("Failed"), status["startTime"]?.string == nil {
      required("startTime", "startTime is required for finished job")
    }
    if isComplete, hasCondition("Failed") {
      report(
        .invalid, "conditions", value: nil, "cannot set Complete=True and Failed=true conditions")
    }
  }

  // MARK: - CronJob

  mutating func cronJob(_ object: JSONObject) {
    let spec = object["spec"]?.object ?? JSONObject()
    within("spec") { validator in
      validator.schedule(of: spec)
      validator.nonnegative("startingDeadlineSeconds", of: spec)
      validator.timeZone(of: spec)
      validator.requiredOneOf(["Allow", "Forbid", "Replace"], "concurrencyPolicy", of: spec)
      validator.within("jobTemplate") { validator in
        validator.within("spec") {
          $0.scheduledJobSpec(spec["jobTemplate"]?["spec"]?.object ?? JSONObject())
        }
      }
      validator.nonnegative("successfulJobsHistoryLimit", of: spec)
      validator.nonnegative("failedJobsHistoryLimit", of: spec)
    }
  }

  /// Validates a CronJob's job template, which must not set a selector (ValidateJobTemplateSpec).
  private mutating func scheduledJobSpec(_ spec: JSONObject) {
    jobTemplateSpec(spec)
    if let selector = spec["selector"]?.object {
      report(
        .invalid, "selector", value: GoText.structure("v1.LabelSelector", .object(selector)),
        "`selector` will be auto-generated")
    }
    if spec["manualSelector"]?.bool == true {
      report(.unsupported, "manualSelector", value: "true", Self.supported(["nil", "false"]))
    }
  }

  /// Limits the name, because a timestamp is appended to it for each Job.
  mutating func newCronJob(_ object: JSONObject) {
    let name = object["metadata"]?["name"]?.string ?? ""
    if name.utf8.count > 52 { invalid("metadata.name", name, NameSyntax.tooLong(52)) }
  }

  private mutating func schedule(of spec: JSONObject) {
    let schedule = spec["schedule"]?.string ?? ""
    guard !schedule.isEmpty else { return required("schedule") }
    do { _ = try CronSchedule(schedule) } catch { invalid("schedule", schedule, error.text) }
    if schedule.contains("TZ"), old?["spec"]?["schedule"]?.string?.contains("TZ") != true {
      invalid(
        "schedule", schedule, "cannot use TZ or CRON_TZ in schedule, use timeZone field instead")
    }
  }

  /// Validates only a changed time zone, because a once-valid zone may have been removed from the
  /// database.
  private mutating func timeZone(of spec: JSONObject) {
    guard let zone = spec["timeZone"]?.string, spec["timeZone"] != old?["spec"]?["timeZone"]
    else { return }
    if zone.isEmpty {
      return invalid("timeZone", zone, "timeZone must be nil or non-empty string")
    }
    if zone.lowercased() == "local" {
      invalid(
        "timeZone", zone,
        "timeZone must be an explicit time zone as defined in https://www.iana.org/time-zones")
    }
    if let message = ZoneRules.validationError(zone) { invalid("timeZone", zone, message) }
  }
}

/// The label keys of a Job's pods, in the current and the legacy form.
enum JobLabels {
  static let uids = ["batch.kubernetes.io/controller-uid", "controller-uid"]
  static let names = ["batch.kubernetes.io/job-name", "job-name"]
}
