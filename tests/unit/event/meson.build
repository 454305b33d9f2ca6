test('event', executable('test_event', 'test_event.c', dependencies: [event_dep, support_dep]), suite: 'unit')
