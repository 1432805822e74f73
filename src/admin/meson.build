module_sources = files('admin.c', 'metrics.c', 'metrics_cluster.c', 'metrics_page.c',
                       'metrics_reference.c', 'visit.c')
