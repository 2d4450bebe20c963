import CLI

Keelson.main()
