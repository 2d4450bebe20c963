import Testing

@testable import Objects

@Suite struct `The schema files` {
  let schema = Schema.kubernetes

  @Test func `no type has a field twice`() {
    for type in schema.types {
      #expect(Set(type.fields.map(\.name)).count == type.fields.count, "\(type.name)")
    }
  }

  @Test func `every stored kind has a type`() {
    for resource in ResourceTable.kubernetes.resources where resource.isStored {
      #expect(schema.type(of: resource.kind) != nil, "\(resource.kind)")
    }
  }

  @Test func `each description belongs to an existing type or field and is unique`() {
    var undescribed: Set = ["*"]
    for type in schema.types {
      undescribed.insert(type.name)
      undescribed.formUnion(type.fields.flatMap { ["\(type.name) \($0.name)", "* \($0.name)"] })
    }
    var owner = ""
    for line in SchemaReader.wordsByLine(EmbeddedSchemaFiles.descriptions) {
      let words = line.map(SchemaReader.string)
      if !words[0].isEmpty { owner = words[0] }
      let name = words[0].isEmpty ? "\(owner) \(words[1])" : owner
      #expect(undescribed.remove(name) != nil, "\(name)")
      #expect(owner == "*" || words.last?.last == ".", "\(name)")
    }
  }
}
