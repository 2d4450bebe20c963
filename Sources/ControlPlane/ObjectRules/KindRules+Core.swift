import Base
import JSON
import Objects
import ReconcilerKit

extension KindRules {
  static let core = [configuration, network, rbac, quotas, server, admissionKinds]

  private static let configuration: [Kind: KindRules] = [
    .configMap: KindRules(
      content: { $0.validateConfigMap($1) },
      update: { $0.validateConfigMapUpdate($1, replacing: $2) }),
    .secret: KindRules(
      defaults: { OtherKindDefaults.applyToSecret(&$0[as: CoreV1.Secret.self]) },
      content: { $0.validateSecret($1) }, update: { $0.validateSecretUpdate($1, replacing: $2) }),
    .serviceAccount: KindRules(defaults: OtherKindDefaults.defaultServiceAccount),
  ]

  // MARK: - Network

  private static let network: [Kind: KindRules] = [
    .service: KindRules(
      name: NameSyntax.validateDNSLabel, defaults: ServiceDefaults.apply,
      completion: ServiceDefaults.fillClusterIPs, beforeUpdate: ServiceDefaults.prepareForUpdate,
      newStatus: emptyBalancer,
      content: { $0.validateService($1) }, update: { $0.validateServiceUpdate($1, replacing: $2) },
      status: { $0.validateLoadBalancerStatus($1) }),
    .endpoints: KindRules(
      defaults: { ConstantDefaults.endpoints.apply(to: &$0) }, content: { $0.validateEndpoints($1) }
    ),
    .endpointSlice: KindRules(
      countsGenerations: true, defaults: OtherKindDefaults.defaultEndpointSlice,
      content: { $0.validateEndpointSlice($1) },
      update: { $0.validateImmutable("addressType", of: $1, replacing: $2) }),
    .ingress: KindRules(
      countsGenerations: true, clusterAdmission: CrossObjectAdmission.setDefaultIngressClass,
      newStatus: emptyBalancer, content: { $0.validateIngress($1) },
      newContent: { $0.validateNewIngress($1) }, status: { $0.validateLoadBalancerStatus($1) }),
    kind("ingressclasses"): KindRules(
      countsGenerations: true, defaults: { ConstantDefaults.ingressClass.apply(to: &$0) },
      content: { $0.validateIngressClass($1) },
      update: { $0.validateIngressClassUpdate($1, replacing: $2) }),
    .networkPolicy: KindRules(
      countsGenerations: true, defaults: OtherKindDefaults.defaultNetworkPolicy,
      content: { $0.validateNetworkPolicy($1) }),
    kind("ipaddresses"): KindRules(
      name: AddressSyntax.addressErrors, defaults: OtherKindDefaults.defaultParentReference,
      content: { $0.validateParentReference($1) },
      update: { $0.validateParentReferenceUpdate($1, replacing: $2) }),
    kind("servicecidrs"): KindRules(
      newStatus: emptyStatus, content: { $0.validateServiceCIDR($1) },
      update: { $0.validateServiceCIDRUpdate($1, replacing: $2) }),
  ]

  // MARK: - RBAC and certificates

  private static let rbac: [Kind: KindRules] = [
    .role: KindRules(
      name: NameSyntax.validatePathSegment, defaults: OtherKindDefaults.defaultRole,
      content: { $0.validateRole($1, isNamespaced: true) }),
    .clusterRole: KindRules(
      name: NameSyntax.validatePathSegment, defaults: OtherKindDefaults.defaultRole,
      content: { $0.validateRole($1, isNamespaced: false) }),
    .roleBinding: KindRules(
      name: NameSyntax.validatePathSegment, defaults: OtherKindDefaults.defaultRoleBinding,
      content: { $0.validateRoleBinding($1, isNamespaced: true) },
      update: { $0.validateRoleBindingUpdate($1, replacing: $2) }),
    .clusterRoleBinding: KindRules(
      name: NameSyntax.validatePathSegment, defaults: OtherKindDefaults.defaultRoleBinding,
      content: { $0.validateRoleBinding($1, isNamespaced: false) },
      update: { $0.validateRoleBindingUpdate($1, replacing: $2) }),
    .certificateSigningRequest: KindRules(
      newStatus: emptyStatus, content: { $0.validateSigningRequest($1) },
      update: { $0.validateSigningRequestUpdate($1, replacing: $2) },
      status: { $0.validateSigningRequestStatus($1) }),
  ]

  // MARK: - Quotas and classes

  private static let quotas: [Kind: KindRules] = [
    .resourceQuota: KindRules(
      defaults: OtherKindDefaults.defaultResourceQuota, newStatus: emptyStatus,
      content: { $0.validateResourceQuota($1) },
      update: { $0.validateResourceQuotaUpdate($1, replacing: $2) },
      status: {
        $0.validateQuotaAmounts("hard", of: $1)
        $0.validateQuotaAmounts("used", of: $1)
      }),
    .limitRange: KindRules(
      defaults: OtherKindDefaults.defaultLimitRange, content: { $0.validateLimitRange($1) }),
    .priorityClass: KindRules(
      countsGenerations: true, defaults: { ConstantDefaults.priorityClass.apply(to: &$0) },
      clusterAdmission: CrossObjectAdmission.rejectSecondDefaultPriorityClass,
      content: { $0.validatePriorityClass($1) },
      update: { $0.validatePriorityClassUpdate($1, replacing: $2) }),
    kind("runtimeclasses"): KindRules(
      content: { $0.validateRuntimeClass($1) },
      update: { $0.validateImmutable("handler", of: $1, replacing: $2) }),
  ]

  // MARK: - API server configuration

  private static let server: [Kind: KindRules] = [
    kind("customresourcedefinitions"): KindRules(
      countsGenerations: true, defaults: OtherKindDefaults.defaultCRD,
      beforeUpdate: { object, _ in OtherKindDefaults.updateStoredVersions(&object) },
      newStatus: OtherKindDefaults.defaultCRDStatus, content: { $0.validateCRD($1) },
      newContent: { $0.validateAPIApproval(of: $1, replacing: nil) },
      update: { $0.validateCRDUpdate($1, replacing: $2) },
      status: { $0.withObjectIfPresent("acceptedNames", of: $1) { $0.validateCRDNames($1) } }),
    kind("apiservices"): KindRules(
      name: NameSyntax.validatePathSegment,
      defaults: { ConstantDefaults.apiService.apply(to: &$0) },
      newStatus: OtherKindDefaults.defaultAPIServiceStatus, content: { $0.validateAPIService($1) }),
    kind("flowschemas"): KindRules(
      countsGenerations: true, defaults: { ConstantDefaults.flowSchema.apply(to: &$0) },
      newStatus: emptyStatus, content: { $0.validateFlowSchema($1) }),
    kind("prioritylevelconfigurations"): KindRules(
      countsGenerations: true, defaults: OtherKindDefaults.defaultPriorityLevel,
      newStatus: emptyStatus, content: { $0.validatePriorityLevel($1) }),
  ]

  private static let admissionKinds: [Kind: KindRules] = [
    kind("validatingwebhookconfigurations"): KindRules(
      countsGenerations: true, defaults: { ConstantDefaults.validatingWebhooks.apply(to: &$0) },
      content: { $0.validateWebhooks($1) }),
    kind("mutatingwebhookconfigurations"): KindRules(
      countsGenerations: true, defaults: { ConstantDefaults.mutatingWebhooks.apply(to: &$0) },
      content: { $0.validateWebhooks($1) }),
    kind("validatingadmissionpolicies"): KindRules(
      countsGenerations: true, defaults: { ConstantDefaults.admissionPolicy.apply(to: &$0) },
      newStatus: emptyStatus, content: { $0.validateAdmissionPolicy($1) }),
    .mutatingAdmissionPolicy: KindRules(
      countsGenerations: true, defaults: { ConstantDefaults.admissionPolicy.apply(to: &$0) },
      content: { $0.validateMutatingPolicy($1) }),
    .mutatingAdmissionPolicyBinding: KindRules(
      countsGenerations: true, defaults: { ConstantDefaults.admissionBinding.apply(to: &$0) },
      content: { $0.validateAdmissionBinding($1, hasActions: false) }),
    kind("validatingadmissionpolicybindings"): KindRules(
      countsGenerations: true, defaults: { ConstantDefaults.admissionBinding.apply(to: &$0) },
      content: { $0.validateAdmissionBinding($1) }),
  ]

  private static func kind(_ plural: String) -> Kind {
    guard let kind = Kind.storedKind(plural: plural) else {
      preconditionFailure("no kind \(plural)")
    }
    return kind
  }

  private static let emptyStatus: @Sendable (inout JSONObject) -> Void = {
    $0["status"] = .object(JSONObject())
  }

  private static let emptyBalancer: @Sendable (inout JSONObject) -> Void = {
    $0["status"] = ["loadBalancer": [:]]
  }
}

/// Admission that depends on other objects in the cluster.
enum CrossObjectAdmission {
  /// Sets the newest IngressClass that is marked as the default (DefaultIngressClass).
  static func setDefaultIngressClass(_ ingress: inout JSONObject, in view: ClusterView)
    -> WriteRejection?
  {
    guard IngressClasses.className(in: ingress) == nil else { return nil }
    let marked = view.objects(IngressClasses.kind).filter {
      $0.meta.annotations[IngressClasses.defaultClassAnnotation] == "true"
    }
    // If the creation times are equal, the name that sorts first wins.
    let newest = marked.max {
      let left = $0.meta.creationTime?.milliseconds ?? 0
      let right = $1.meta.creationTime?.milliseconds ?? 0
      return left == right ? $0.meta.name > $1.meta.name : left < right
    }
    guard let newest else { return nil }
    ingress[as: NetworkingV1.Ingress.self].spec.ingressClassName = newest.meta.name
    return nil
  }

  /// Rejects a second default PriorityClass (plugin Priority).
  static func rejectSecondDefaultPriorityClass(_ object: inout JSONObject, in view: ClusterView)
    -> WriteRejection?
  {
    guard SchedulingV1.PriorityClass(object).globalDefault else { return nil }
    let other = view.objects(.priorityClass).first { SchedulingV1.PriorityClass($0).globalDefault }
    guard let other else { return nil }
    return .forbidden(
      .priorityClass, name: object.metadata.name,
      reason: "PriorityClass \(other.meta.name) is already marked as default. "
        + "Only one default can exist")
  }
}
