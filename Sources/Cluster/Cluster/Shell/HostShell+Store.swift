import ClusterCore
import CommandKit
import EtcdAPI
import EventLoop
import Objects
import ReconcilerKit
import StoreClient

extension HostShell {
  func perform(_ effect: HostStoreEffect, _ state: inout HostState) async throws {
    guard let connection = state.store.connection else {
      preconditionFailure("a request is inside withStore")
    }
    let client = try clients[connection] ?? StoreClient(connection, loop: loop)
    clients[connection] = client
    let objects = DirectObjectClient(client: client)
    switch effect {
    case .readRecords: state.store.records = try await HostStore(client).records()
    case .read(let request): state.store.range = try await client.range(request)
    case .watch(let request):
      var batches = client.watch(request).makeAsyncIterator()
      guard let batch = try await batches.next(isolation: #isolation) else {
        throw StoreError.cancelled
      }
      state.store.batch = (batch.header.revision, batch.events)
    case .commit(let request): state.store.hasCommitted = try await client.txn(request).succeeded
    case .grantLease(let seconds): state.store.lease = try await client.leaseGrant(ttl: seconds).id
    case .readLease(let id): state.store.leaseSeconds = try await client.leaseTimeToLive(id: id).ttl
    case .readStatus: state.store.status = try await client.status()
    case .readMembers: state.store.members = try await client.memberList().members
    case .addMember(let url): _ = try await client.memberAdd(peerURLs: [url], isLearner: false)
    case .updateMember(let id, let url): _ = try await client.memberUpdate(id: id, peerURLs: [url])
    case .removeMember(let id): _ = try await client.memberRemove(id: id)
    case .readObjects(let keys, let prefixes):
      state.store.objects = try await objects.readView(of: keys, below: prefixes)
    case .listObjects(let kinds):
      var all: [StoredObject] = []
      for kind in kinds {
        all += try await objects.list(kind, in: nil, skipsUnreadable: true).objects
      }
      state.store.objects = ClusterView(all)
    case .writeObjects(let step):
      state.store.hasCommitted = try await objects.commit(step, in: state.store.objects)
    case .readRoles: state.contents = try await client.certificateRoles().document
    case .writeRoles(let document): _ = try await client.applyCertificateRoles(document: document)
    }
  }

  func closeClients() async {
    for client in exchange(&clients, with: [:]).values { await client.close() }
  }
}

extension StoreClient {
  convenience init(_ connection: StoreConnection, loop: EventLoop) throws {
    try self.init(
      endpoints: connection.endpoints,
      credentials: StoreCredentials(
        trustedCAs: connection.trustedCAs, certificate: connection.certificate, key: connection.key),
      options: StoreClientOptions(requestTimeout: connection.timeout), loop: loop)
  }
}
