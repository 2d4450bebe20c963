import Base
public import JSON
public import KubeClientCore

/// A Pipeline object, which specifies how the commits of one repository are built, tested and
/// deployed.
///
/// The API server has validated it against its schema and applied the defaults.
public struct Pipeline: Sendable {
  let object: JSONValue
  let name: String
  let namespace: String

  public static let collection = WatchedCollection("keelson.dev/v1", "Pipeline")

  enum Stage: Hashable {
    case build
    /// A test stage, with its entry of `spec.tests`.
    case test(JSONValue)
    case deliver, approve, deploy

    var name: String {
      switch self {
      case .build: "build"
      case .test(let test): "test-\(test["name"]?.string ?? "")"
      case .deliver: "deliver"
      case .approve: "approve"
      case .deploy: "deploy"
      }
    }
  }

  public init(_ object: JSONValue) {
    self.object = object
    name = object.name
    namespace = object.namespace
  }

  var objectReference: APIObjectReference {
    Self.collection.objectReference(of: name, in: namespace)
  }
  var spec: JSONValue { object.at("spec") }

  /// The Namespace annotation that allows the pipelines of another namespace to run tests in the
  /// annotated one. Its value is the name of that other namespace.
  static let testsAnnotation = "keelson.dev/tests-of"

  var testNamespace: String { spec["testNamespace"]?.string ?? namespace }

  var stages: [Stage] {
    let delivery = [.build] + spec.at("tests").elements.map(Stage.test) + [.deliver]
    guard !spec.at("deploy").isNull else { return delivery }
    return delivery + (spec.at("deploy", "approval") == "Manual" ? [.approve, .deploy] : [.deploy])
  }

  var head: String { spec.at("source", "branch").string.map { "refs/heads/" + $0 } ?? "HEAD" }

  /// The interval between polls of the repository. 0 disables polling.
  public var pollSeconds: Int64 { spec.at("source", "pollSeconds").int64 ?? 0 }

  /// The image has the tag `candidate` until it has passed the tests.
  var buildSpec: BuildSpec {
    let build = spec.at("build")
    var buildSpec = BuildSpec(repository: name)
    buildSpec.tag = "candidate"
    buildSpec.dockerfile = build["dockerfile"]?.string ?? buildSpec.dockerfile
    buildSpec.ignoresCache = build["noCache"] == true
    buildSpec.target = build["target"]?.string
    for argument in build["args"]?.object?.members ?? [] {
      buildSpec.arguments[argument.name] = argument.value.string
    }
    return buildSpec
  }

  /// Returns this pipeline's releases among those of its namespace, oldest first.
  public func releases(among objects: [JSONValue]) -> [Release] {
    objects.filter { $0.at("spec", "pipeline").string == name }.map(Release.init)
      .sorted { ($0.creationTime, $0.number, $0.name) < ($1.creationTime, $1.number, $1.name) }
  }

  /// Returns the write that starts a release of the revision, or else of the branch head. It fails
  /// with 409 if another client has already used the next number.
  public func releaseCreationWrite(of revision: String?, after releases: [Release]) -> APIWrite {
    let next = "\(name)-\(highestReleaseNumber(of: releases) + 1)"
    return .create(
      Release.collection.objectReference(of: next, in: namespace),
      object.ownerMetadata.merging([
        "spec": ["pipeline": .string(name), "revision": .optionalString(revision)]
      ]))
  }

  /// The status records the highest number, so that a deleted release's name is not reused.
  func highestReleaseNumber(of releases: [Release]) -> Int64 {
    releases.map(\.number).reduce(object.at("status", "lastNumber").int64 ?? 0, max)
  }
}

extension JSONValue {
  var ownerMetadata: JSONValue { ["metadata": ["ownerReferences": asOwner]] }

  /// Returns the name of a Job that this object owns. A UID prefix distinguishes the Job from that
  /// of a deleted object with the same name.
  func jobName(for step: String) -> String { "\(name)-\(step)-\(uid.prefix(5))" }
}
