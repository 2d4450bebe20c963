import DeliveryCore
import JSON
import KubeClientCore

extension AddOn {
  public static let pipelines = AddOn(
    name: "pipelines", version: 2,
    summary: "CI/CD pipelines that build, test and deploy Git commits",
    settings: [
      AddOnSetting(
        name: "mirror", defaultValue: "none",
        help: "URL of a Docker Hub mirror from which builds pull images",
        format: .mirror.alsoAccepting("none"))
    ],
    packedPrograms: [
      PackagedHostProgram(name: "busybox", package: "busybox-static"),
      PackagedHostProgram(name: "buildah", package: "buildah"),
      PackagedHostProgram(name: "curl", package: "curl"),
      PackagedHostProgram(name: "ssh", package: "openssh-client"),
      PackagedHostProgram(name: "git", package: "git"),
      PackagedHostProgram(name: "/usr/lib/git-core/git-remote-http", package: "git"),
      PackagedHostProgram(name: "/usr/lib/git-core/git-remote-https", package: "git"),
    ],
    preferredPort: 5443, prerequisites: [.registry],
    cleanup: .deleting(WatchedCollection("batch/v1", "Job", label: BuildToolsImage.label))
  ) { PipelinesBundle(context: $0).bundle }
}

extension AddOnSetting.ValueFormat {
  fileprivate static let mirror = Self(description: "a URL such as https://mirror.example") { url in
    ["https://", "http://"].contains { url.hasPrefix($0) && url != $0 }
      && url.allSatisfy { $0.isLetter || $0.isNumber || ":/.-_".contains($0) }
  }
}

private struct PipelinesBundle {
  let context: AddOnContext

  private let namespace = BuildToolsImage.namespace
  private let service = APIObjectReference(
    "v1", "Service", namespace: BuildToolsImage.namespace, name: "gateway")
  private var host: String { context.hostAddress ?? "127.0.0.1" }

  var bundle: AddOnBundle {
    let arguments = [
      "pipeline", "serve", "--kubeconfig", context.kubeconfig,
      "--listen", "\(host):\(context.port)", "--cert-dir", context.certificateDirectory,
      "--registry", context.registryAddress + ":443",
    ]
    return AddOnBundle(
      objects: [APIObjectReference("v1", "Namespace", name: namespace).makeObject()]
        + PipelineKinds.definitions + processRBAC + userRBAC + gateway + [toolbox.configMap],
      process: AddOnProcess(arguments: arguments), serverNames: [BuildToolsImage.gateway],
      service: (service, 443),
      hints: [
        "Build and run a Dockerfile:  keelson app new DIR",
        "Deploy every commit:         keelson help pipelines",
      ])
  }

  private var toolbox: BuildToolsImage {
    let mirror = context["mirror"]
    return BuildToolsImage(
      image: context.image.name, nodes: context.nodes, mirror: mirror == "none" ? nil : mirror,
      program: context.image.keelson)
  }

  private var gateway: [JSONValue] {
    [
      service.makeObject(["spec": ["ports": [["name": "https", "port": 443]]]]),
      context.endpointSlice(for: service, at: host, portName: "https"),
    ]
  }

  // MARK: - RBAC

  private var processRBAC: [JSONValue] {
    let clusterRules: JSONValue = [
      RBACManifests.rule("keelson.dev", ["pipelines"], ["list", "watch"]),
      RBACManifests.rule("keelson.dev", ["releases"], ["list", "watch", "create", "delete"]),
      RBACManifests.rule("keelson.dev", ["pipelines/status", "releases/status"], ["update"]),
      RBACManifests.rule("keelson.dev", ["rollouts"], ["list", "watch", "patch"]),
      RBACManifests.rule("apps", ["deployments"], ["list", "watch", "patch"]),
      RBACManifests.rule("batch", ["jobs"], ["list", "watch", "create", "delete"]),
      RBACManifests.rule("", ["persistentvolumeclaims"], ["list", "watch", "create"]),
      RBACManifests.rule("", ["pods", "namespaces", "serviceaccounts"], ["list", "watch"]),
      RBACManifests.rule("", ["events"], ["create"]),
      RBACManifests.rule("authentication.k8s.io", ["tokenreviews"], ["create"]),
    ]
    let secret = AddOn.registrySecret
    let secretRule = RBACManifests.rule("", ["secrets"], ["get"]).merging([
      "resourceNames": [.string(secret.name)]
    ])
    return RBACManifests.roleAndBinding(of: "pipelines", clusterRules)
      + RBACManifests.roleAndBinding(of: "pipelines", in: secret.namespace, [secretRule])
  }

  /// Extends the roles `view` and `edit` to the new kinds, and lets all users read the ConfigMap of
  /// `BuildToolsImage`.
  private var userRBAC: [JSONValue] {
    let readRule = RBACManifests.rule("", ["configmaps"], ["get", "list", "watch"])
    let allUsers: JSONValue = ["kind": "Group", "name": "system:authenticated"]
    return RBACManifests.userRoles(of: "pipelines", ["pipelines", "releases"])
      + RBACManifests.roleAndBinding("toolbox", in: namespace, [readRule], for: allUsers)
  }
}
