import Base
import JSON
import Objects

/// Defaults that depend on other fields, for the kinds without their own defaults type.
enum OtherKindDefaults {
  /// Moves `stringData`, which is write-only, into `data`.
  static func applyToSecret(_ secret: inout CoreV1.Secret) {
    ConstantDefaults.secret.apply(to: &secret.json)
    guard secret.json.contains("stringData") else { return }
    var data = secret.data
    for (name, text) in secret.stringData.entries { data[name] = Base64.encode(Bytes(text)) }
    secret.stringData = .empty
    secret.data = data
  }

  static func defaultEndpointSlice(_ object: inout JSONObject) {
    ConstantDefaults.endpointSlice.apply(to: &object)
    for field in ["endpoints", "ports"] where object[field] == [] { object[field] = .null }
    object[as: DiscoveryV1.EndpointSlice.self].editEach(of: \.endpoints) {
      if $0.json.contains("deprecatedTopology") { $0.deprecatedTopology = .empty }
    }
  }

  /// Keeps only the names of the secrets, because the other fields of a reference have no effect.
  static func defaultServiceAccount(_ object: inout JSONObject) {
    object[as: CoreV1.ServiceAccount.self].editEach(of: \.secrets) { secret in
      secret = CoreV1.ObjectReference { [name = secret.name] in $0.name = name }
    }
  }

  static func defaultNetworkPolicy(_ object: inout JSONObject) {
    ConstantDefaults.networkPolicy.apply(to: &object)
    var policy = NetworkingV1.NetworkPolicy(object)
    guard policy.spec.policyTypes.isEmpty else { return }
    policy.spec.policyTypes = policy.spec.egress.isEmpty ? ["Ingress"] : ["Ingress", "Egress"]
    object = policy.json
  }

  static func defaultRoleBinding(_ object: inout JSONObject) {
    ConstantDefaults.roleBinding.apply(to: &object)
    object[as: RBACV1.ClusterRoleBinding.self].editEach(of: \.subjects) { subject in
      guard ["User", "Group"].contains(subject.kind), subject.apiGroup.isEmpty else { return }
      subject.apiGroup = "rbac.authorization.k8s.io"
    }
  }

  /// Sets the defaults of a LimitRange, like Kubernetes' `SetDefaults_LimitRangeItem`.
  static func defaultLimitRange(_ object: inout JSONObject) {
    object[as: CoreV1.LimitRange.self].editEach(of: \.spec.limits) { item in
      for field in ["max", "min", "default", "defaultRequest", "maxLimitRequestRatio"] {
        Defaults.editMember(field, of: &item.json, QuantityCanonicalizer.canonicalize)
      }
      guard item.type == "Container" else { return }
      for (target, source) in [
        (\CoreV1.LimitRangeItem.default, \CoreV1.LimitRangeItem.max), (\.defaultRequest, \.default),
        (\.defaultRequest, \.min),
      ] {
        let amounts = item[keyPath: source]
        if !amounts.isEmpty { item[keyPath: target].addMissing(from: amounts) }
      }
    }
  }

  static func defaultResourceQuota(_ object: inout JSONObject) {
    Defaults.editMember("spec", of: &object) {
      Defaults.editMember("hard", of: &$0, QuantityCanonicalizer.canonicalize)
    }
  }

  static func defaultCRD(_ object: inout JSONObject) {
    ConstantDefaults.customResource.apply(to: &object)
    Defaults.editMember("spec", of: &object) { spec in
      Defaults.editMember("names", of: &spec) { names in
        let kind = names["kind"]?.string ?? ""
        guard !kind.isEmpty else { return false }
        var isChanged = false
        for (field, text) in [("singular", kind.lowercased()), ("listKind", kind + "List")]
        where (names[field]?.string ?? "").isEmpty {
          names[field] = .string(text)
          isChanged = true
        }
        return isChanged
      }
    }
  }

  static func defaultCRDStatus(_ object: inout JSONObject) {
    object["status"] = nil
    ConstantDefaults.customResourceStatus.apply(to: &object)
    updateStoredVersions(&object)
  }

  /// Adds a definition's storage version to the versions in which objects may be stored.
  static func updateStoredVersions(_ object: inout JSONObject) {
    let stored = object["status"]?["storedVersions"]?.array ?? []
    let storage = object["spec"]?["versions"]?.array?.first { $0["storage"] == true }
    guard let name = storage?["name"], !stored.contains(name) else { return }
    object.editMember("status") { $0["storedVersions"] = .array(stored + [name]) }
  }

  static func defaultPriorityLevel(_ object: inout JSONObject) {
    ConstantDefaults.priorityLevel.apply(to: &object)
    Defaults.editMember("spec", of: &object) { spec in
      Defaults.editMember("limited", of: &spec) { limited in
        Defaults.editMember("limitResponse", of: &limited) { response in
          response["type"] == "Queue" && ConstantDefaults.queuing.apply(to: &response)
        }
      }
    }
  }

  /// An APIService without a Service is local and always available.
  static func defaultAPIServiceStatus(_ object: inout JSONObject) {
    var service = APIRegistrationV1.APIService(object)
    service.status = .empty
    if service.spec.service == nil {
      var available = Condition { ($0.type, $0.status) = ("Available", "True") }
      available.lastTransitionTime = service.metadata.creationTimestamp
      (available.reason, available.message) = ("Local", "Local APIServices are always available")
      service.status.conditions = [available]
    }
    object = service.json
  }

  /// Omits the group of an IPAddress's parent reference if it is the core API group.
  static func defaultParentReference(_ object: inout JSONObject) {
    guard object["spec"]?["parentRef"]?["group"]?.string == "" else { return }
    object.editMember("spec") { spec in spec.editMember("parentRef") { $0["group"] = nil } }
  }
}

extension OtherKindDefaults {
  static func defaultRole(_ object: inout JSONObject) {
    ConstantDefaults.role.apply(to: &object)
    // Kubernetes stores roles as protobuf, which does not distinguish an empty list from none.
    if object["rules"]?.array?.isEmpty == true { object["rules"] = JSONValue.null }
  }
}
