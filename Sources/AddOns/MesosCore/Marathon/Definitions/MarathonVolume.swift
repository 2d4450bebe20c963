import Base
import JSON
import KubeClientCore

/// A volume of an app, and its mount path in the tasks.
struct MarathonVolume: Equatable {
  private let source: Source
  private let mountPath: String
  private let isReadOnly: Bool

  private enum Source: Equatable {
    case host(path: String)
    case sandbox(path: String)
    case persistent(name: String, mebibytes: Int)
    case secret(name: String)
  }

  /// The path of each task's empty sandbox directory, as on Mesos.
  static let sandbox = "/mnt/mesos/sandbox"
  static let sandboxMount: JSONValue = ["name": "sandbox", "mountPath": .string(sandbox)]

  static func parseAll(of app: MarathonField) -> [MarathonVolume] {
    let volumes = app["container"]["volumes"].elements
    var persistent: [String: Source] = [:]
    for volume in volumes where volume["persistent"].isGiven {
      let (name, disk) = (volume["containerPath"].text ?? "", volume["persistent"])
      disk["type"].readChoice("root")
      disk["constraints"].rejectUnlessEmpty("set constraints on the app instead")
      persistent[name] = .persistent(
        name: name, mebibytes: disk["size"].required.integer(1...1 << 30) ?? 0)
    }
    return volumes.map { volume in
      volume["external"].rejectUnlessEmpty("use a persistent volume")
      let path = volume["containerPath"].required.text ?? ""
      return MarathonVolume(
        source: persistent[path] ?? source(of: volume, in: app, persistent: persistent),
        mountPath: path.hasPrefix(bytes: "/") ? path : "\(sandbox)/\(path)",
        isReadOnly: volume["mode"].readChoice("RO", "RW") == "RO")
    }
  }

  private static func source(
    of volume: MarathonField, in app: MarathonField, persistent: [String: Source]
  ) -> Source {
    if let name = app.secretName(volume["secret"]) { return .secret(name: name) }
    let path = volume["external"].isGiven ? "" : volume["hostPath"].required.text ?? ""
    // A relative path names a persistent volume, or else a directory in the sandbox.
    return path.hasPrefix(bytes: "/") ? .host(path: path) : persistent[path] ?? .sandbox(path: path)
  }

  /// The volume's name in the pod. Volumes with the same source have the same name.
  var name: String {
    switch source {
    case .host(let path): "host-\(path.digest)"
    case .sandbox: "sandbox"
    case .persistent(let name, _): "data-\(name.digest)"
    case .secret(let name): "secret-\(name.digest)"
    }
  }

  var claimMebibytes: Int? {
    if case .persistent(_, let mebibytes) = source { mebibytes } else { nil }
  }

  func claimName(of app: PathID) -> String { "\(app.objectName)-\(name)" }

  func podVolume(of app: PathID) -> JSONValue {
    let fields: JSONValue =
      switch source {
      case .host(let path): ["hostPath": ["path": .string(path)]]
      case .sandbox: ["emptyDir": [:]]
      case .persistent: ["persistentVolumeClaim": ["claimName": .string(claimName(of: app))]]
      case .secret(let name): ["secret": ["secretName": .string(name)]]
      }
    return fields.replacing(["name": .string(name)])
  }

  var mount: JSONValue {
    let part: JSONValue =
      switch source {
      case .host, .persistent: .null
      case .sandbox(let path): .string(path)
      case .secret: "value"
      }
    return [
      "name": .string(name), "mountPath": .string(mountPath), "subPath": part,
      "readOnly": .bool(isReadOnly),
    ]
  }
}

extension MarathonField {
  /// Returns the name of the Secret that a reference to this app's `secrets` resolves to. The
  /// source `/db/key` is the Secret `db-key`.
  func secretName(_ reference: MarathonField) -> String? {
    guard let name = reference.text else { return nil }
    guard let source = value["secrets"]?[name]?["source"]?.string else {
      reference.reject("must name one of the app's secrets")
      return ""
    }
    return source.lowercased().split { $0 == "/" || $0 == "_" }.joined(separator: "-")
  }
}
