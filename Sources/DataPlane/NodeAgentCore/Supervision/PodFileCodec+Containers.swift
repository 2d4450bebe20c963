import ImageStoreCore
import JSON

// Encodes the parts of a pod's desired state that apply only to containers, not to host processes.

extension OCIContainer {
  var json: JSONValue {
    let pages = hugePages.sorted(by: <).map { size, limit -> JSONValue in
      ["pageBytes": .integer(size), "limitBytes": .integer(limit)]
    }
    return .compactObject([
      "imageName": .string(imageName), "image": image.json, "sandbox": .string(sandboxID),
      "security": security.json, "mounts": .array(mounts.map(\.json)), "resources": resources.json,
      "input": .bool(console.hasInput), "inputOnce": .bool(console.closesInputOnce),
      "terminal": .bool(console.isTerminal), "stopSignal": .string(stopSignal),
      "terminationMessagePath": .string(terminationMessagePath),
      "fallsBackToLogs": .bool(fallsBackToLogs), "target": .string(target),
      "runtime": .string(runtime),
      "blockDevices": blockDevices.isEmpty ? .none : .array(blockDevices.map(\.json)),
      "edits": edits == ContainerEdits() ? .none : edits.json,
      "options": options == ContainerOptions() ? .none : options.json,
      "sharedMemoryBytes": sharedMemoryBytes == 0 ? .none : .integer(sharedMemoryBytes),
      "hugePages": pages.isEmpty ? .none : .array(pages),
    ])
  }

  init(_ reader: StateFileReader) throws(PodFileError) {
    self.init(
      imageName: try reader["imageName"].string(), image: try LocalImage(reader["image"].required())
    )
    sandboxID = try reader["sandbox"].string()
    security = try ContainerSecurity(reader["security"].required())
    for mount in try reader["mounts"].required().list() { mounts.append(try VolumeMount(mount)) }
    resources = try ContainerResources(reader["resources"].required())
    console.hasInput = try reader["input"].bool()
    console.closesInputOnce = try reader["inputOnce"].bool()
    console.isTerminal = try reader["terminal"].bool()
    stopSignal = try reader["stopSignal"].string()
    terminationMessagePath = try reader["terminationMessagePath"].string()
    fallsBackToLogs = try reader["fallsBackToLogs"].bool()
    target = try reader["target"].string()
    if let field = reader.optional("runtime") { runtime = try field.string() }
    for device in try reader["blockDevices"].list() { blockDevices.append(try VolumeMount(device)) }
    sharedMemoryBytes = try reader.optional("sharedMemoryBytes")?.integer() ?? 0
    if let field = reader.optional("options") { options = try ContainerOptions(field) }
    edits = try ContainerEdits(reader["edits"])
    for entry in try reader["hugePages"].list() {
      hugePages[try entry["pageBytes"].integer()] = try entry["limitBytes"].integer()
    }
  }
}

extension LocalImage {
  fileprivate var json: JSONValue {
    func list(_ texts: [String]) -> JSONValue { .array(texts.map { .string($0) }) }
    return .compactObject([
      "id": .string(id), "digestName": .string(digestName), "layers": list(layers),
      "sizeBytes": .number(JSONNumber(sizeBytes)), "entrypoint": list(entrypoint),
      "command": list(command), "environment": list(environment),
      "workingFolder": .string(workingDirectory), "user": .string(user),
      "stopSignal": .string(stopSignal), "volumes": list(volumes),
      "healthCheck": healthCheck.isEmpty ? .none : .string(healthCheck),
    ])
  }

  fileprivate init(_ reader: StateFileReader) throws(PodFileError) {
    self.init(id: try reader["id"].string())
    digestName = try reader["digestName"].string()
    layers = try reader["layers"].required().strings()
    sizeBytes = try reader["sizeBytes"].integer()
    entrypoint = try reader["entrypoint"].required().strings()
    command = try reader["command"].required().strings()
    environment = try reader["environment"].required().strings()
    workingDirectory = try reader["workingFolder"].string()
    user = try reader["user"].string()
    stopSignal = try reader["stopSignal"].string()
    volumes = try reader["volumes"].required().strings()
    healthCheck = try reader.optional("healthCheck")?.string() ?? ""
  }
}

extension VolumeMount {
  fileprivate var json: JSONValue {
    .compactObject([
      "volume": .string(volume), "subPath": .string(subPath), "target": .string(target),
      "access": .string(access.rawValue), "propagation": .string(propagation.rawValue),
      "createsSubPath": createsSubPath ? .none : .bool(false),
    ])
  }

  fileprivate init(_ reader: StateFileReader) throws(PodFileError) {
    self.init(volume: try reader["volume"].string(), target: try reader["target"].string())
    subPath = try reader["subPath"].string()
    createsSubPath = try reader.optional("createsSubPath")?.bool() ?? true
    access = try reader["access"].enumCase()
    propagation = try reader["propagation"].enumCase()
  }
}

extension Sandbox {
  var json: JSONValue {
    var object = JSONObject()
    object["id"] = .string(id)
    for (name, path) in [("network", network), ("ipc", ipc), ("uts", uts)] {
      if let path { object[name] = .string(path) }
    }
    if let users {
      object["users"] = [
        "path": .string(users.path), "firstHostID": .number(JSONNumber(Int64(users.firstHostID))),
        "count": .number(JSONNumber(Int64(users.count))),
      ]
    }
    object["processes"] = .string(processes.rawValue)
    object["mounts"] = .array(mounts.map(\.json))
    return .object(object)
  }

  init(_ reader: StateFileReader) throws(PodFileError) {
    self.init(id: try reader["id"].string())
    if let field = reader.optional("network") { network = try field.string() }
    if let field = reader.optional("ipc") { ipc = try field.string() }
    if let field = reader.optional("uts") { uts = try field.string() }
    if let part = reader.optional("users") {
      users = UserNamespace(
        path: try part["path"].string(), firstHostID: try part["firstHostID"].integer(),
        count: try part["count"].integer())
    }
    processes = try reader["processes"].enumCase()
    for mount in try reader["mounts"].required().list() { mounts.append(try BindMount(mount)) }
  }
}

extension BindMount {
  fileprivate var json: JSONValue {
    [
      "source": .string(source), "target": .string(target), "access": .string(access.rawValue),
      "propagation": .string(propagation.rawValue),
    ]
  }

  fileprivate init(_ reader: StateFileReader) throws(PodFileError) {
    self.init(
      source: try reader["source"].string(), target: try reader["target"].string(),
      access: try reader["access"].enumCase())
    propagation = try reader["propagation"].enumCase()
  }
}
