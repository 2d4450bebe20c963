import Base
import JSON
import Objects

/// The operations of one group and version, for OpenAPI's documents.
struct OpenAPIPaths: Sendable {
  let schemas: OpenAPISchemas
  let version: GroupVersion
  /// The list kind, if the version holds a single custom resource.
  var customList: String?

  var paths: JSONObject {
    var paths = JSONObject()
    let root = version.group.isEmpty ? "/api/v1" : "/apis/\(version.name)"
    for resource in version.resources {
      let kind = resource.kind
      let base =
        kind.isNamespaced
        ? "\(root)/namespaces/{namespace}/\(kind.plural)"
        : "\(root)/\(kind.plural)"
      if kind.isNamespaced, resource.verbs.contains("list") {
        paths["\(root)/\(kind.plural)"] = .object(
          pathItem([("get", "list")], resource, parameters: []))
      }
      let namespaceParameters = kind.isNamespaced ? [Self.pathParameter("namespace")] : []
      let collection = [("get", "list"), ("post", "create"), ("delete", "deletecollection")]
        .filter { resource.verbs.contains($0.1) }
      if !collection.isEmpty {
        paths[base] = .object(pathItem(collection, resource, parameters: namespaceParameters))
      }
      let own = [("get", "get"), ("put", "update"), ("patch", "patch"), ("delete", "delete")]
        .filter { resource.verbs.contains($0.1) }
      let named = namespaceParameters + [Self.pathParameter("name")]
      if !own.isEmpty {
        paths["\(base)/{name}"] = .object(pathItem(own, resource, parameters: named))
      }
      for subresource in resource.subresources {
        let verbs = [("get", "get"), ("post", "create"), ("put", "update"), ("patch", "patch")]
          .filter { subresource.verbs.contains($0.1) }
        paths["\(base)/{name}/\(subresource.name)"] = .object(
          pathItem(verbs, resource, of: subresource, parameters: named))
      }
    }
    return paths
  }

  var types: [String] {
    let subresources = version.resources.flatMap(\.subresources)
    var kinds = version.resources.map { "\($0.kind.apiVersion)/\($0.kind.name)" }
    kinds += subresources.filter { Self.connectionParameters($0) == nil }.map(\.kind)
    let own = kinds.compactMap { Self.typeSchema($0)?.name }
    let lists = version.resources.filter { $0.verbs.contains("list") }.compactMap {
      Self.typeSchema("\($0.kind.apiVersion)/\($0.kind.name)List")?.name
    }
    return own + lists + ["DeleteOptions", "Status", "Patch", "WatchEvent"].map { "meta.v1.\($0)" }
  }

  private static func typeSchema(_ kind: String) -> TypeSchema? {
    let (group, version, name) = KindReferenceParser.parse(kind)
    return Schema.kubernetes.type(
      apiVersion: group.isEmpty ? version : "\(group)/\(version)", kind: name)
  }

  // MARK: - Operations

  private func pathItem(
    _ methods: [(method: String, verb: String)], _ resource: Resource,
    of subresource: Resource.Subresource? = nil, parameters: [JSONValue]
  ) -> JSONObject {
    var object = JSONObject()
    for (method, verb) in methods {
      object[method] = operationObject(
        verb, resource, subresource, isAllNamespaces: parameters.isEmpty)
    }
    if !parameters.isEmpty {
      object["parameters"] = .array(parameters.map { parameterForOpenAPIVersion($0) })
    }
    return object
  }

  private func operationObject(
    _ verb: String, _ resource: Resource, _ subresource: Resource.Subresource?,
    isAllNamespaces: Bool
  ) -> JSONValue {
    let kind = resource.kind
    let kindText = subresource?.kind ?? "\(kind.apiVersion)/\(kind.name)"
    let (group, version, name) = KindReferenceParser.parse(kindText)
    var object = JSONObject()
    object["operationId"] = .string(
      operationID(verb, resource, subresource, isAllNamespaces: isAllNamespaces))
    object["tags"] = [.string(tag)]
    object["x-kubernetes-action"] = .string(
      verb == "create" ? "post" : verb == "update" ? "put" : verb)
    object["x-kubernetes-group-version-kind"] = OpenAPISchemas.groupVersionKind(
      group, version, name)
    if let parameters = subresource.flatMap(Self.connectionParameters) {
      object["x-kubernetes-action"] = "connect"
      object["parameters"] = .array(
        parameters.map { parameterForOpenAPIVersion(Self.queryParameter($0, $1)) })
      object["responses"] = ["200": ["description": "OK"], "401": ["description": "Unauthorized"]]
      return .object(object)
    }
    object["parameters"] = .array(
      Self.optionParameters(verb).map { parameterForOpenAPIVersion($0) })
    if kind.isCustom { object["description"] = .string(Self.summary(verb, kind, subresource)) }
    let status = OpenAPISchemas.definitionName("meta.v1.Status")
    let type = schemaName(kindText, kind) ?? status
    let list = "\(kind.apiVersion)/\(customList ?? kind.name + "List")"
    let responseType =
      switch verb {
      case "list": schemaName(list, kind) ?? type
      case "delete", "deletecollection": status
      default: type
      }
    switch verb {
    case "create", "update": addRequestBody(type, objectTypes, to: &object)
    case "patch":
      addRequestBody(OpenAPISchemas.definitionName("meta.v1.Patch"), patchTypes, to: &object)
    case "delete", "deletecollection":
      addRequestBody(
        OpenAPISchemas.definitionName("meta.v1.DeleteOptions"), objectTypes, to: &object)
    default: break
    }
    var responses = JSONObject()
    for code in verb == "create"
      ? ["200", "201", "202"] : verb == "list" || verb == "get" ? ["200"] : ["200", "201"]
    {
      responses[code] = responseObject(responseType)
    }
    responses["401"] = ["description": "Unauthorized"]
    object["responses"] = .object(responses)
    return .object(object)
  }

  /// Returns the name under which the schema of a kind such as `apps/v1/Deployment` is published.
  private func schemaName(_ text: String, _ kind: Kind) -> String? {
    let (group, _, name) = KindReferenceParser.parse(text)
    if kind.isCustom, group == kind.group { return CustomKindSchema.schemaName(name, in: kind) }
    return Self.typeSchema(text).map { OpenAPISchemas.definitionName($0.name) }
  }

  private static func summary(_ verb: String, _ kind: Kind, _ part: Resource.Subresource?) -> String
  {
    let target = (part.map { "\($0.name) of " } ?? "") + "the specified \(kind.name)"
    return switch verb {
    case "list": "list objects of kind \(kind.name)"
    case "create", "delete": "\(verb) a \(kind.name)"
    case "deletecollection": "delete collection of \(kind.name)"
    case "get": "read \(target)"
    case "update": "replace \(target)"
    default: "partially update \(target)"
    }
  }

  private var objectTypes: [String] {
    ["application/json", "application/yaml"]
      + (customList == nil ? ["application/vnd.kubernetes.protobuf"] : [])
  }

  /// The supported patch types, from which kubectl chooses. Custom kinds do not support strategic
  /// merge patch.
  private var patchTypes: [String] {
    ["application/json-patch+json", "application/merge-patch+json"]
      + (customList == nil ? ["application/strategic-merge-patch+json"] : [])
      + ["application/apply-patch+yaml"]
  }

  private func addRequestBody(_ type: String, _ mediaTypes: [String], to object: inout JSONObject) {
    switch schemas.version {
    case .v3:
      object["requestBody"] = ["content": contentObject(type, mediaTypes), "required": true]
    case .v2:
      object["consumes"] = .strings(mediaTypes)
      let body: JSONValue = [
        "in": "body", "name": "body", "required": true, "schema": schemas.reference(named: type),
      ]
      object["parameters"] = .array((object["parameters"]?.array ?? []) + [body])
    }
  }

  private func responseObject(_ type: String) -> JSONValue {
    switch schemas.version {
    case .v3: ["description": "OK", "content": contentObject(type, objectTypes)]
    case .v2: ["description": "OK", "schema": schemas.reference(named: type)]
    }
  }

  private func contentObject(_ type: String, _ mediaTypes: [String]) -> JSONValue {
    var content = JSONObject()
    for mediaType in mediaTypes { content[mediaType] = ["schema": schemas.reference(named: type)] }
    return .object(content)
  }

  // MARK: - Names

  /// The OpenAPI tag of the operations, such as `core_v1` or `apps_v1`, or `certManagerIo_v1` for a
  /// custom group.
  private var tag: String {
    if customList != nil {
      let words = version.group.split { $0 == "." || $0 == "-" }
      let rest = words.dropFirst().map { $0.prefix(1).uppercased() + $0.dropFirst() }
      return (words.prefix(1).map(String.init) + rest).joined() + "_\(version.version)"
    }
    let group = version.group.isEmpty ? "core" : version.group.replacing(bytes: ".k8s.io", with: "")
    return group.map { $0 == "." ? "_" : $0 }.map(String.init).joined() + "_\(version.version)"
  }

  /// Returns an operation ID such as `listCoreV1NamespacedPod`. Generated clients use it as the
  /// method name.
  private func operationID(
    _ verb: String, _ resource: Resource, _ subresource: Resource.Subresource?,
    isAllNamespaces: Bool
  ) -> String {
    let verbs = ["get": "read", "update": "replace"]
    let group = tag.split(byte: "_").map { $0.prefix(1).uppercased() + $0.dropFirst() }
      .joined()
    let kind = resource.kind
    let scope = kind.isNamespaced && !isAllNamespaces ? "Namespaced" : ""
    let part = subresource.map { $0.name.prefix(1).uppercased() + $0.name.dropFirst() } ?? ""
    if subresource.flatMap(Self.connectionParameters) != nil {
      let method = ["get": "Get", "update": "Put", "patch": "Patch"][verb] ?? "Post"
      return "connect\(group)\(method)\(scope)\(kind.name)\(part)"
    }
    let everywhere = kind.isNamespaced && isAllNamespaces ? "ForAllNamespaces" : ""
    return (verbs[verb] ?? verb) + group + scope + kind.name + part + everywhere
  }

  // MARK: - Parameters

  /// Returns the query parameters of a connect subresource, or nil for any other.
  private static func connectionParameters(
    _ subresource: Resource.Subresource
  ) -> [(name: String, type: String)]? {
    subresource.name == "proxy"
      ? [("path", "string")] : PodConnectSubresource(rawValue: subresource.name)?.parameters
  }

  private static func pathParameter(_ name: String) -> JSONValue {
    ["name": .string(name), "in": "path", "required": true, "type": "string"]
  }

  private static func queryParameter(_ name: String, _ type: String) -> JSONValue {
    ["name": .string(name), "in": "query", "type": .string(type)]
  }

  private static func optionParameters(_ verb: String) -> [JSONValue] {
    let selection = [
      queryParameter("labelSelector", "string"), queryParameter("fieldSelector", "string"),
      queryParameter("limit", "integer"), queryParameter("continue", "string"),
      queryParameter("resourceVersion", "string"), queryParameter("resourceVersionMatch", "string"),
      queryParameter("sendInitialEvents", "boolean"), queryParameter("timeoutSeconds", "integer"),
    ]
    let writing = [
      queryParameter("dryRun", "string"), queryParameter("fieldManager", "string"),
      queryParameter("fieldValidation", "string"),
    ]
    let deletion = [
      queryParameter("dryRun", "string"), queryParameter("gracePeriodSeconds", "integer"),
      queryParameter("orphanDependents", "boolean"), queryParameter("propagationPolicy", "string"),
    ]
    let own =
      switch verb {
      case "list":
        selection + [
          queryParameter("watch", "boolean"), queryParameter("allowWatchBookmarks", "boolean"),
        ]
      case "create", "update": writing
      case "patch": writing + [queryParameter("force", "boolean")]
      case "delete": deletion
      case "deletecollection": deletion + selection
      default: [JSONValue]()
      }
    return own + [queryParameter("pretty", "string")]
  }

  /// Converts a parameter to this OpenAPI version. In v3, the type is nested in a schema.
  private func parameterForOpenAPIVersion(_ value: JSONValue) -> JSONValue {
    var object = value.object ?? JSONObject()
    if schemas.version == .v3, let type = object["type"] {
      object["type"] = nil
      object["schema"] = ["type": type, "uniqueItems": true]
    } else {
      object["uniqueItems"] = true
    }
    return .object(object)
  }
}
