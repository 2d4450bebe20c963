import Base
import Cryptography
public import EventLoop
public import ImageStoreCore
public import Linux

/// Provides a node's images. Call it on the event loop's thread; the work runs on worker threads.
/// Callbacks run asynchronously on the loop.
public final class ImageService {
  private let directory: ImageDirectory
  private let registriesFile: String
  private let cluster: ClusterRegistryAccess?
  private let network: String?
  private let loop: EventLoop
  private let logger: Logger
  /// A separate pool, so that the lookup of a local image never waits for a pull.
  private let lookupPool: WorkerPool
  private let pullPool: WorkerPool
  /// One thread, so that a garbage collection finishes only after all earlier ones.
  private let garbageCollectionPool: WorkerPool
  /// The pulls in progress. Requests with the same normalized name and secrets share one pull.
  private var pulls: [PullKey: [ImageRequester]] = [:]
  public var gcPolicy = ImageGCPolicy()
  private var isCollecting = false
  private var isClosed = false
  /// Returns the node's credentials for an image. It runs on a pull thread, and may block.
  public var credentials: @Sendable (ImageReference) -> ProvidedCredentials = { _ in .init() }

  private struct PullKey: Hashable {
    let name: ImageReference
    let secrets: [Bytes]
  }

  private struct ImageRequester {
    let holder: String
    let progress: (PullProgress) -> Void
    let completion: (ImageRequestResult) -> Void
  }

  private static let parallelPullsMax = 8
  private static let progressInterval = Duration.seconds(1)

  /// `registriesFile` is reloaded for each pull. Registry connections use the network namespace
  /// mounted at `network`, or the caller's if that is nil.
  public init(
    directory: String, registriesFile: String, cluster: ClusterRegistryAccess? = nil,
    network: String? = nil,
    loop: EventLoop, logger: Logger
  ) throws(Errno) {
    self.directory = ImageDirectory(try Self.absolutePath(directory))
    self.registriesFile = registriesFile
    self.cluster = cluster
    self.network = network
    self.loop = loop
    self.logger = logger
    garbageCollectionPool = try WorkerPool(threads: 1)
    lookupPool = try WorkerPool(threads: 2)
    pullPool = try WorkerPool(threads: Self.parallelPullsMax)
  }

  /// Finds or pulls an image, and retains it while the path `holder` exists. `progress` is called
  /// when a pull starts, and then once a second.
  public func ensureImage(
    _ request: ImageRequest, holder: String, progress: @escaping (PullProgress) -> Void,
    completion: @escaping (ImageRequestResult) -> Void
  ) {
    let client = ImageRequester(holder: holder, progress: progress, completion: completion)
    let name: ImageReference
    do {
      name = try ImageReference(request.name)
    } catch {
      return loop.submitLocally { completion(.invalidName(error.description)) }
    }
    pinImage(for: client) { catalog in
      guard request.policy != .always, let image = catalog.image(named: name) else { return nil }
      let fingerprints = PullSecrets(request.secrets).all.map(\.fingerprint)
      return image.allowsAccess(fingerprints: fingerprints) ? image : nil
    } then: { [self] image in
      if let image { return completion(.present(image)) }
      if request.policy == .never { return completion(.absent) }
      joinPull(PullKey(name: name, secrets: request.secrets), client)
    }
  }

  /// Frees disk space if usage is above the threshold; see `ImageCatalog.evictLeastRecentlyUsed`.
  public func collectGarbage() {
    guard !isCollecting else { return }
    isCollecting = true
    collectGarbage(isUrgent: false) { [self] in isCollecting = false }
  }

  /// Removes all evictable images, regardless of disk usage.
  public func removeUnusedImages(completion: @escaping () -> Void) {
    collectGarbage(isUrgent: true, completion: completion)
  }

  private func collectGarbage(isUrgent: Bool, completion: @escaping () -> Void) {
    offload(to: garbageCollectionPool) { [directory, gcPolicy] in
      try directory.collectGarbage(isUrgent: isUrgent, policy: gcPolicy)
    } completion: { [self] outcome in
      defer { completion() }
      switch outcome {
      case .success(let images):
        for image in images {
          logger.info("removed an unused image to free disk space", ["name": image.names[0]])
        }
      case .failure(let error):
        logger.warn("image garbage collection failed", ["error": "\(error)"])
      }
    }
  }

  /// Returns the images for the node status, largest first.
  public func listImages() -> [(names: [String], sizeBytes: Int64)] {
    do {
      return try directory.readCatalog().images.sorted { $0.sizeBytes > $1.sizeBytes }
        .map { ($0.names, $0.sizeBytes) }
    } catch {
      logger.warn("failed to list images", ["error": error])
      return []
    }
  }

  /// Suppresses the callbacks of all work in progress. The process may exit without waiting for it.
  public func close() {
    isClosed = true
    pulls = [:]
  }

  private func joinPull(_ pull: PullKey, _ client: ImageRequester) {
    if pulls[pull] == nil { startPull(pull) }
    pulls[pull, default: []].append(client)
    client.progress(PullProgress([]))
  }

  private func startPull(_ pull: PullKey) {
    let layers = Guarded<[LayerProgress]>([])
    let timer = loop.scheduleRepeating(every: Self.progressInterval) { [self] in
      let progress = layers.withLock { PullProgress($0) }
      guard progress.totalBytes > 0 else { return }
      for client in pulls[pull] ?? [] { client.progress(progress) }
    }
    offload(to: pullPool) { [directory, registriesFile, cluster, network, credentials] in
      let work = {
        try directory.pull(
          pull.name, settings: .read(registriesFile, cluster: cluster),
          secrets: PullSecrets(pull.secrets), provided: credentials(pull.name)
        ) { latest in layers.withLock { $0 = latest } }
      }
      guard let network else { return try work() }
      // The threads that fetch the layers inherit the namespace.
      return try Namespaces.withNamespace(network: network) { Result(catching: work) }.get()
    } completion: { [self] outcome in
      timer.cancel()
      for client in pulls.removeValue(forKey: pull) ?? [] {
        switch outcome {
        case .success(let image): deliverImage(image, to: client)
        case .failure(let error): client.completion(.failed("\(error)"))
        }
      }
    }
  }

  private func deliverImage(_ pulled: ImageCatalogEntry, to client: ImageRequester) {
    pinImage(for: client) { catalog in
      catalog.images.contains { $0.id == pulled.id } ? pulled : nil
    } then: { image in
      client.completion(
        image.map { .pulled($0) }
          ?? .failed("the image was removed immediately after it was pulled"))
    }
  }

  /// Protects the chosen image from removal. A failure goes to the client, and `then` does not run.
  private func pinImage(
    for client: ImageRequester, _ choose: @escaping @Sendable (ImageCatalog) -> ImageCatalogEntry?,
    then: @escaping (UnpackedImage?) -> Void
  ) {
    offload(to: lookupPool) { [directory, holder = client.holder] in
      try directory.pinImage(for: Self.absolutePath(holder), choose)
    } completion: { outcome in
      switch outcome {
      case .success(let image): then(image)
      case .failure(let error): client.completion(.failed("\(error)"))
      }
    }
  }

  private func offload<Value: Sendable>(
    to pool: WorkerPool, _ work: @escaping @Sendable () throws -> Value,
    completion: @escaping (Result<Value, any Error>) -> Void
  ) {
    loop.runInBackground(to: pool) {
      Result(catching: work)
    } completion: { [self] outcome in
      if !isClosed { completion(outcome) }
    }
  }

  private static func absolutePath(_ path: String) throws(Errno) -> String {
    path.hasPrefix(bytes: "/") ? path : try Files.linkTarget("/proc/self/cwd") + "/" + path
  }
}
