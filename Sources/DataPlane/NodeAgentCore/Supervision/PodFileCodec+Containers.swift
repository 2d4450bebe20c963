import ImageStoreCore
import JSON

// The parts of a pod's orders that processes of the host do without.

extension OCIContainer {
  var json: JSONValue {
    [
      "imageName": .string(imageName), "image": image.json, "sandbox": .string(sandboxID),
      "security": security.json, "mounts": .array(mounts.map(\.json)), "resources": resources.json,
      "input": .bool(console.hasInput), "inputOnce": .bool(console.closesInputOnce),
      "terminal": .bool(console.isTerminal), "stopSignal": .string(stopSignal),
      "terminationMessagePath": .string(terminationMessagePath),
      "fallsBackToLogs": .bool(fallsBackToLogs), "target": .string(target),
    ]
  }

  init(_ reader: FileReader) throws(PodFileError) {
    self.init(imageName: try reader.text("imageName"), image: try LocalImage(reader.part("image")))
    sandboxID = try reader.text("sandbox")
    security = try ContainerSecurity(reader.part("security"))
    for mount in try reader.readers("mounts") { mounts.append(try VolumeMount(mount)) }
    resources = try ContainerResources(reader.part("resources"))
    console.hasInput = try reader.flag("input")
    console.closesInputOnce = try reader.flag("inputOnce")
    console.isTerminal = try reader.flag("terminal")
    stopSignal = try reader.text("stopSignal")
    terminationMessagePath = try reader.text("terminationMessagePath")
    fallsBackToLogs = try reader.flag("fallsBackToLogs")
    target = try reader.text("target")
  }
}

extension LocalImage {
  fileprivate var json: JSONValue {
    func list(_ texts: [String]) -> JSONValue { .array(texts.map { .string($0) }) }
    return [
      "id": .string(id), "digestName": .string(digestName), "layers": list(layers),
      "sizeBytes": .number(JSONNumber(sizeBytes)), "entrypoint": list(entrypoint),
      "command": list(command), "environment": list(environment),
      "workingFolder": .string(workingFolder), "user": .string(user),
      "stopSignal": .string(stopSignal), "volumes": list(volumes),
    ]
  }

  fileprivate init(_ reader: FileReader) throws(PodFileError) {
    self.init(id: try reader.text("id"))
    digestName = try reader.text("digestName")
    layers = try reader.texts("layers")
    sizeBytes = try reader.number("sizeBytes")
    entrypoint = try reader.texts("entrypoint")
    command = try reader.texts("command")
    environment = try reader.texts("environment")
    workingFolder = try reader.text("workingFolder")
    user = try reader.text("user")
    stopSignal = try reader.text("stopSignal")
    volumes = try reader.texts("volumes")
  }
}

extension VolumeMount {
  fileprivate var json: JSONValue {
    [
      "volume": .string(volume), "subPath": .string(subPath), "target": .string(target),
      "access": .string(access.rawValue), "propagation": .string(propagation.rawValue),
    ]
  }

  fileprivate init(_ reader: FileReader) throws(PodFileError) {
    self.init(volume: try reader.text("volume"), target: try reader.text("target"))
    subPath = try reader.text("subPath")
    access = try reader.word("access")
    propagation = try reader.word("propagation")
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

  init(_ reader: FileReader) throws(PodFileError) {
    self.init(id: try reader.text("id"))
    if reader.has("network") { network = try reader.text("network") }
    if reader.has("ipc") { ipc = try reader.text("ipc") }
    if reader.has("uts") { uts = try reader.text("uts") }
    if let part = reader.reader("users") {
      users = UserNamespace(
        path: try part.text("path"), firstHostID: try part.exactly(UInt32.self, "firstHostID"),
        count: try part.exactly(UInt32.self, "count"))
    }
    processes = try reader.word("processes")
    for mount in try reader.readers("mounts") { mounts.append(try BindMount(mount)) }
  }
}

extension BindMount {
  fileprivate var json: JSONValue {
    [
      "source": .string(source), "target": .string(target), "access": .string(access.rawValue),
      "propagation": .string(propagation.rawValue),
    ]
  }

  fileprivate init(_ reader: FileReader) throws(PodFileError) {
    self.init(
      source: try reader.text("source"), target: try reader.text("target"),
      access: try reader.word("access"))
    propagation = try reader.word("propagation")
  }
}
