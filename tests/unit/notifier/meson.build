test('notifier-rules', files('test_rules.py'), args: meson.project_build_root(), suite: 'plain', timeout: 120)
test('notifier-pages', files('test_pages.py'), args: meson.project_build_root(), suite: 'plain',
  timeout: 120)
test('notifier-alertmanager', files('test_alertmanager.py'), args: meson.project_build_root(), suite: 'plain')
test('notifier-lookout', files('test_lookout.py'), args: meson.project_build_root(), suite: 'plain')
test('notifier-delivery', files('test_delivery.py'), args: meson.project_build_root(), suite: 'plain')
