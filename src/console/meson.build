console_assets = custom_target('console assets', output: 'assets.c',
  input: files('web/api.js', 'web/app.js', 'web/chart.js', 'web/cluster.js', 'web/groups.js', 'web/icon.svg',
               'web/index.html', 'web/message.js', 'web/messages.js', 'web/overview.js', 'web/style.css',
               'web/topics.js', 'web/ui.js'),
  command: [python, files('../../tools/assets.py'), '@OUTPUT@', '@INPUT@'])

module_sources = files(
  'ask.c',
  'console.c',
  'filter.c',
  'form.c',
  'job.c',
  'page/cluster.c',
  'page/committed.c',
  'page/common.c',
  'page/groups.c',
  'page/lists.c',
  'page/message.c',
  'page/records.c',
  'page/reset.c',
  'page/search.c',
  'page/tail.c',
  'page/topics.c',
)
module_sources += console_assets
