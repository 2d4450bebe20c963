import Base
import JSON
import Objects

/// Validates the kinds of storage.k8s.io/v1.
extension Validator {
  mutating func storageClass(_ object: JSONObject) {
    let provisioner = object["provisioner"]?.string ?? ""
    if provisioner.isEmpty {
      required("provisioner")
    } else {
      invalid(
        "provisioner", provisioner,
        NameSyntax.validateQualifiedName(provisioner.lowercased()))
    }
    parameterNames(of: object)
    oneOf(["Delete", "Retain"], "reclaimPolicy", of: object)
    oneOf(["Immediate", "WaitForFirstConsumer"], "volumeBindingMode", of: object)
    each("allowedTopologies", of: object) { validator, term, _ in
      validator.each("matchLabelExpressions", of: term) { validator, expression, _ in
        validator.labelName("key", of: expression)
        validator.requiredLists(["values"], of: expression)
      }
    }
  }

  private mutating func parameterNames(of object: JSONObject) {
    if object["parameters"]?[""] != nil { invalid("parameters", "", "may not have an empty key") }
  }

  mutating func storageClassUpdate(_ object: JSONObject, replacing old: JSONObject) {
    // The built-in class is recreated as soon as it is deleted, so only an update can replace it.
    let isBuiltIn =
      old["metadata"]?["name"]?.string == DefaultStorageClass.builtIn
      && old["provisioner"]?.string == DefaultStorageClass.builtInProvisioner
    if isBuiltIn, object["provisioner"] != old["provisioner"] { return }
    for field in ["parameters", "provisioner", "reclaimPolicy"] where object[field] != old[field] {
      forbidden(field, "updates to \(field) are forbidden.")
    }
    if object["volumeBindingMode"] != old["volumeBindingMode"] {
      invalid(
        "volumeBindingMode", object["volumeBindingMode"]?.string ?? "", "field is immutable")
    }
  }

  mutating func volumeAttributesClass(_ object: JSONObject) {
    driverName("driverName", object["driverName"]?.string ?? "")
    if object["parameters"]?.object?.isEmpty != false {
      required("parameters", "must have at least one entry")
    }
    parameterNames(of: object)
  }

  mutating func volumeAttributesClassUpdate(_ object: JSONObject, replacing old: JSONObject) {
    for field in ["driverName", "parameters"] where object[field] != old[field] {
      forbidden(field, "updates to \(field) are forbidden.")
    }
  }

  mutating func csiDriver(_ object: JSONObject) {
    driverName("metadata.name", object["metadata"]?["name"]?.string ?? "")
    within("spec") { validator in
      let spec = object["spec"]?.object ?? JSONObject()
      validator.eachString("volumeLifecycleModes", of: spec) { validator, mode in
        let supported = ["Ephemeral", "Persistent"]
        if !supported.contains(mode) { validator.unsupported(nil, mode, supported) }
      }
      validator.oneOf(
        ["ReadWriteOnceWithFSType", "None", "File"], "fsGroupPolicy", of: spec)
      var audiences: Set<String> = []
      validator.each("tokenRequests", of: spec) { validator, request, _ in
        validator.inRange(600...1 << 32, "expirationSeconds", of: request)
        let audience = request["audience"]?.string ?? ""
        if !audiences.insert(audience).inserted { validator.duplicate("audience", audience) }
      }
    }
  }

  mutating func csiDriverUpdate(_ object: JSONObject, replacing old: JSONObject) {
    for field in ["attachRequired", "volumeLifecycleModes"] {
      ifObject("spec", of: object) {
        $0.immutableValue(field, of: $1, replacing: old["spec"]?.object ?? JSONObject())
      }
    }
  }

  mutating func csiNode(_ object: JSONObject) {
    var names: Set<String> = []
    within("spec") { validator in
      validator.each("drivers", of: object["spec"]?.object ?? JSONObject()) {
        validator, driver, _ in
        let name = driver["name"]?.string ?? ""
        validator.driverName("name", name)
        validator.requiredTexts(["nodeID"], of: driver)
        validator.ifObject("allocatable", of: driver) { $0.nonnegative("count", of: $1) }
        validator.eachString("topologyKeys", of: driver) {
          $0.invalid(nil, $1, NameSyntax.validateQualifiedName($1))
        }
        if !names.insert(name).inserted { validator.duplicate("name", name) }
      }
    }
  }

  mutating func volumeAttachment(_ object: JSONObject) {
    let spec = object["spec"]?.object ?? JSONObject()
    within("spec") { validator in
      validator.driverName("attacher", spec["attacher"]?.string ?? "")
      let source = spec["source"]?.object ?? JSONObject()
      validator.within("source") { validator in
        _ = validator.exactlyOne(of: ["inlineVolumeSpec", "persistentVolumeName"], in: source)
        validator.subdomain("persistentVolumeName", of: source)
        validator.ifObject("inlineVolumeSpec", of: source) { validator, volume in
          validator.requiredLists(["accessModes"], of: volume)
          if volume["csi"]?.object == nil { validator.required("csi") }
        }
      }
      let node = spec["nodeName"]?.string ?? ""
      validator.invalid("nodeName", node, NameSyntax.validateSubdomain(node))
    }
  }

  mutating func volumeAttachmentUpdate(_ object: JSONObject, replacing old: JSONObject) {
    guard object["spec"] != old["spec"] else { return }
    report(
      .invalid, "spec", value: GoText.structure("storage.VolumeAttachmentSpec", object["spec"]),
      "field is immutable")
  }

  mutating func csiStorageCapacity(_ object: JSONObject) {
    let name = object["storageClassName"]?.string ?? ""
    invalid("storageClassName", name, NameSyntax.validateSubdomain(name))
    for field in ["capacity", "maximumVolumeSize"] {
      if let quantity = Quantity(json: object[field]), quantity.isNegative {
        invalid(field, quantity.description, "must be greater than or equal to 0")
      }
    }
    ifObject("nodeTopology", of: object) { $0.labelSelector($1) }
  }

  mutating func csiStorageCapacityUpdate(_ object: JSONObject, replacing old: JSONObject) {
    for field in ["nodeTopology", "storageClassName"] where object[field] != old[field] {
      report(.invalid, field, value: object[field]?.text() ?? "null", "field is immutable")
    }
  }
}
