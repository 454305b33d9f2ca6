catalog_lib = static_library('catalog', 'stock_agents.c', include_directories: include_dir)
catalog_dep = declare_dependency(link_with: catalog_lib, include_directories: include_dir)
