import Objects
import Testing

@Suite struct `Descriptions of types and fields` {
  /// The types of the commonly used kinds, and all types nested in them.
  private static let types: [TypeSchema] = {
    let schema = Schema.kubernetes
    let kinds: [Kind] = [
      .pod, .deployment, .replicaSet, .service, .endpointSlice, .configMap, .secret,
      .serviceAccount, .namespace, .event, .node, .lease,
    ]
    var pending = kinds.compactMap { schema.type(of: $0)?.name }
    var found: [String: TypeSchema] = [:]
    while let name = pending.popLast() {
      guard found[name] == nil, let type = schema.type(name) else { continue }
      found[name] = type
      pending += type.fields.compactMap { $0.type.named }
    }
    return found.values.sorted { $0.name < $1.name }
  }()

  @Test func `every type and field of the commonly used kinds has a description`() {
    #expect(Self.types.count > 180)
    for type in Self.types {
      #expect(SchemaDescriptions.kubernetes.typeDescription(type.name) != nil, "\(type.name)")
      for field in type.fields {
        let sentence = SchemaDescriptions.kubernetes.fieldDescription(field.name, of: type.name)
        #expect(sentence?.hasSuffix(".") == true, "\(type.name) \(field.name)")
      }
    }
  }

  @Test func `a field without a description gets the default one for its name, if any`() {
    let descriptions = SchemaDescriptions.kubernetes
    #expect(
      descriptions.fieldDescription("strategy", of: "apps.v1.DeploymentSpec")
        == "How old pods are replaced by new ones.")
    #expect(
      descriptions.fieldDescription("metadata", of: "core.v1.Pod")
        == "Standard metadata, such as the name and labels.")
    #expect(descriptions.fieldDescription("nothing", of: "core.v1.Pod") == nil)
    // The default description of `status` does not apply to a condition.
    #expect(descriptions.fieldDescription("status", of: "apps.v1.StatefulSetCondition") == nil)
    #expect(descriptions.typeDescription("core.v1.Nothing") == nil)
  }
}

extension FieldType {
  fileprivate var named: String? {
    switch self {
    case .object(let name): name
    case .list(let element), .map(let element): element.named
    case .string, .bytes, .int32, .int64, .double, .boolean, .any: nil
    }
  }
}
