#include "controller/controller_priv.h"
#include "meta/acls.h"
#include "meta/quotas.h"

enum err controller_decide(struct controller *ctl, struct meta_control *control,
                           struct controller_op *op)
{
    control->cluster_id = slice_of_text(ctl->identity->cluster_id);
    control->liveness = ctl->watch.is_on ? &ctl->watch.liveness : NULL;
    switch (op->kind) {
    case CONTROLLER_CREATE_TOPICS:
        return meta_create_topics(control, op->request.create_topics, &op->result.topics);
    case CONTROLLER_DELETE_TOPICS:
        return meta_delete_topics(control, op->request.delete_topics, &op->result.topics);
    case CONTROLLER_CREATE_PARTITIONS:
        return meta_create_partitions(control, op->request.create_partitions, &op->result.topics);
    case CONTROLLER_ALTER_CONFIGS:
        return meta_alter_configs(control, &op->request.alter_configs, &op->result.resources);
    case CONTROLLER_ALTER_QUOTAS:
        return meta_alter_quotas(control, op->request.alter_quotas, &op->result.resources);
    case CONTROLLER_CREATE_ACLS:
        return meta_create_acls(control, op->request.create_acls, &op->result.create_acls);
    case CONTROLLER_DELETE_ACLS:
        return meta_delete_acls(control, op->request.delete_acls, &op->result.delete_acls);
    case CONTROLLER_ALTER_USERS:
        return controller_alter_users(control, op->request.alter_user_scram_credentials,
                                      &op->result.alter_user_scram_credentials);
    case CONTROLLER_PRODUCER_IDS:
        return op->request.producer_ids == NULL
                   ? meta_allocate_producer_ids(control, ctl->identity->node_id, ctl->broker_epoch,
                                                &op->result.first_producer_id)
                   : meta_allocate_producer_ids(control, op->request.producer_ids->broker_id,
                                                op->request.producer_ids->broker_epoch,
                                                &op->result.first_producer_id);
    case CONTROLLER_ALTER_PARTITION:
        return meta_alter_partition(control, op->request.alter_partition,
                                    &op->result.alter_partition);
    case CONTROLLER_REGISTER_BROKER:
        return meta_register_broker(control, op->request.register_broker,
                                    &op->result.register_broker);
    case CONTROLLER_HEARTBEAT:
        return meta_heartbeat(control, op->request.heartbeat, &op->result.heartbeat);
    case CONTROLLER_UNREGISTER_BROKER:
        return meta_unregister_broker(control, op->request.unregister_broker,
                                      &op->result.unregister_broker);
    case CONTROLLER_REGISTER_CONTROLLER:
        return meta_register_controller(control, op->request.register_controller,
                                        &op->result.register_controller);
    case CONTROLLER_ELECT_LEADERS:
        return meta_elect_leaders(control, op->request.elect_leaders, &op->result.elect_leaders);
    case CONTROLLER_REASSIGN:
        return meta_reassign(control, op->request.reassign, &op->result.reassign);
    case CONTROLLER_ASSIGN_DIRECTORIES:
        return meta_assign_directories(control, op->request.assign_directories,
                                       &op->result.assign_directories);
    case CONTROLLER_UPDATE_FEATURES:
        return meta_update_features(control, op->request.update_features,
                                    &op->result.update_features);
    case CONTROLLER_DESCRIBE:
        return quorum_describe(ctl->quorum, control->arena, op->request.describe,
                               &op->result.describe);
    case CONTROLLER_ADD_VOTER: /* raft's to decide */
    case CONTROLLER_REMOVE_VOTER:
    case CONTROLLER_UPDATE_VOTER:
        return E_INVAL;
    case CONTROLLER_WATCH:
        return controller_watch_decide(ctl, control, op);
    }
    return E_INVAL;
}
